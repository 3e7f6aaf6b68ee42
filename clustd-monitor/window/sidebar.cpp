#include "window/sidebar.h"

#include "common/headline.h"
#include "common/theme.h"
#include "model/short_names.h"
#include "views/common/theme.h"

#include <QContextMenuEvent>
#include <QLabel>
#include <QMenu>
#include <QPainter>
#include <QPushButton>
#include <QStyledItemDelegate>
#include <QVBoxLayout>

#include <algorithm>

namespace clustd::monitor {

using namespace Qt::Literals::StringLiterals;
using control::Verdict;

namespace {

enum ItemRole { ClusterRole = Qt::UserRole + 1, SummaryRole, ToneRole, SignRole };

/// A single cluster needs no overview. While it is shown anyway it must have a row, because a list
/// without a current row selects its first one when it gets the focus.
bool hidesOverview(const ClusterBook &book)
{
    const bool isAlone = book.count() + int(book.waiting().size()) < 2;
    return isAlone && (book.current() || book.count() == 0);
}

/// Sign and name, with the wrapped summary below.
class ClusterCells : public QStyledItemDelegate
{
public:
    using QStyledItemDelegate::QStyledItemDelegate;

    [[nodiscard]] QSize sizeHint(
        const QStyleOptionViewItem &option, const QModelIndex &index) const override
    {
        const int em = option.fontMetrics.height();
        const int width = static_cast<const QListWidget *>(parent())->viewport()->width();
        // paint() uses the rest of the width for the margins and the sign.
        const QRect room(0, 0, std::max(em, width - em - 30), 0);
        const QRect summary = option.fontMetrics.boundingRect(
            room, Qt::TextWordWrap, index.data(SummaryRole).toString());
        return {em * 4, em * 3 / 2 + summary.height() + 12};
    }

    void paint(QPainter *painter, const QStyleOptionViewItem &option,
        const QModelIndex &index) const override
    {
        const QPalette &colors = option.palette;
        painter->save();
        painter->setRenderHint(QPainter::Antialiasing);
        const QRectF card = QRectF(option.rect).adjusted(4, 2, -4, -2);
        if (option.state & QStyle::State_Selected) {
            painter->setPen(Qt::NoPen);
            painter->setBrush(toneWash(Tone::Accent, colors));
            painter->drawRoundedRect(card, 6, 6);
        }
        const auto tone = Tone(index.data(ToneRole).toInt());
        const int size = option.fontMetrics.height();
        const QPixmap sign = icon(index.data(SignRole).toString(), tone, colors, size,
            painter->device()->devicePixelRatioF());
        painter->drawPixmap(QPointF(card.left() + 8, card.center().y() - size / 2.0), sign);
        const double left = card.left() + 8 + size + 8;
        const QRectF name(
            left, card.top() + 4, card.right() - left - 6, option.fontMetrics.height() * 1.2);
        QFont bold = option.font;
        bold.setBold(true);
        painter->setFont(bold);
        painter->setPen(toneColor(Tone::Text, colors));
        painter->drawText(name, Qt::AlignVCenter,
            QFontMetrics(bold).elidedText(
                index.data().toString(), Qt::ElideRight, int(name.width())));
        painter->setFont(option.font);
        painter->setPen(toneColor(tone == Tone::Good ? Tone::Muted : tone, colors));
        const QRectF summary(name.bottomLeft(), QPointF(name.right(), card.bottom()));
        painter->drawText(summary, Qt::TextWordWrap, index.data(SummaryRole).toString());
        painter->restore();
    }
};

} // namespace

Sidebar::Sidebar(ClusterBook &book, QWidget *parent)
    : QWidget(parent)
    , m_book(book)
{
    auto *column = new QVBoxLayout(this);
    column->setContentsMargins(8, 10, 8, 10);
    auto *title = new QLabel(tr("CLUSTERS"));
    QFont small = scaledFont(title->font(), 0.85);
    small.setBold(true);
    small.setLetterSpacing(QFont::AbsoluteSpacing, 0.8);
    title->setFont(small);
    title->setForegroundRole(QPalette::PlaceholderText);
    title->setContentsMargins(6, 0, 0, 4);
    column->addWidget(title);
    m_list = new QListWidget;
    m_list->setAccessibleName(tr("Clusters"));
    m_list->setFrameShape(QFrame::NoFrame);
    m_list->setWordWrap(true);
    m_list->setResizeMode(QListView::Adjust);
    m_list->setItemDelegate(new ClusterCells(m_list));
    m_list->setContextMenuPolicy(Qt::CustomContextMenu);
    m_list->viewport()->setAutoFillBackground(false);
    m_overview = new QListWidgetItem;
    m_list->addItem(m_overview);
    m_overview->setHidden(true);
    column->addWidget(m_list, 1);
    m_add = new QPushButton(tr("Add a cluster …"));
    m_add->setFlat(true);
    m_add->setIcon(buttonIcon(u"plus"_s, palette()));
    column->addWidget(m_add);
    connect(m_add, &QPushButton::clicked, this, &Sidebar::addAsked);
    connect(m_list, &QListWidget::currentItemChanged, this, [this](QListWidgetItem *item) {
        if (item)
            m_book.setCurrent(clusterOf(item));
    });
    connect(m_list, &QListWidget::customContextMenuRequested, this, [this](const QPoint &at) {
        Cluster *cluster = clusterOf(m_list->itemAt(at));
        if (!cluster)
            return;
        QMenu menu(this);
        if (cluster->connection())
            menu.addAction(tr("Change address or token …"), this,
                [this, cluster] { Q_EMIT changeAsked(cluster); });
        menu.addAction(tr("Remove %1").arg(printable(cluster->title())), this,
            [this, cluster] { Q_EMIT removeAsked(cluster); });
        menu.exec(m_list->mapToGlobal(at));
    });
    connect(&m_book, &ClusterBook::added, this, &Sidebar::add);
    connect(&m_book, &ClusterBook::removed, this, [this](Cluster *cluster) {
        cluster->disconnect(this);
        const QSignalBlocker quiet(m_list);
        delete itemOf(cluster);
    });
    connect(&m_book, &ClusterBook::currentChanged, this, &Sidebar::showCurrent);
    for (int i = 0; i < m_book.count(); ++i)
        add(m_book.at(i));
}

void Sidebar::add(Cluster *cluster)
{
    const QSignalBlocker quiet(m_list);
    m_list->addItem(new QListWidgetItem);
    const auto again = [this, cluster] { refresh(cluster); };
    connect(cluster, &Cluster::stateChanged, this, again);
    connect(cluster, &Cluster::liveStatusChanged, this, again);
    refresh(cluster);
}

QListWidgetItem *Sidebar::itemOf(const Cluster *cluster) const
{
    const int index = m_book.indexOf(cluster);
    return index < 0 ? nullptr : m_list->item(index + 1);
}

Cluster *Sidebar::clusterOf(const QListWidgetItem *item) const
{
    const int index = item ? m_list->row(item) - 1 : -1;
    return index < 0 || index >= m_book.count() ? nullptr : m_book.at(index);
}

void Sidebar::showCurrent()
{
    const QSignalBlocker quiet(m_list);
    m_overview->setHidden(hidesOverview(m_book));
    QListWidgetItem *item = m_book.current() ? itemOf(m_book.current()) : m_overview;
    m_list->setCurrentItem(item && !item->isHidden() ? item : nullptr);
}

void Sidebar::setOverview(const OverviewWords &words)
{
    m_overview->setText(tr("Overview"));
    m_overview->setData(SummaryRole, words.brief);
    m_list->doItemsLayout();
    m_overview->setData(ToneRole, int(words.tone));
    m_overview->setData(SignRole, u"cluster"_s);
    m_overview->setData(
        Qt::AccessibleTextRole, u"%1, %2"_s.arg(m_overview->text(), words.headline));
    m_overview->setToolTip(plainTip(words.subline));
    if (hidesOverview(m_book) != m_overview->isHidden())
        showCurrent();
}

QString Sidebar::summaryOf(const Cluster &cluster)
{
    if (cluster.isJournal())
        return tr("journal, %n events", nullptr, int(cluster.events().size()));
    switch (cluster.state()) {
    case ConnectionState::Connecting:
        return cluster.connection()->trouble().isEmpty() ? tr("connecting …") : tr("not connected");
    case ConnectionState::Stale:
    case ConnectionState::Lost:
        return tr("not connected");
    case ConnectionState::Refused:
        return tr("refused");
    case ConnectionState::Live:
        break;
    }
    if (!cluster.liveStatus())
        return tr("connecting …");
    const control::ClusterStatus &status = *cluster.liveStatus();
    const control::Diagnosis &diagnosis = cluster.liveDiagnosis();
    const control::Problem *worst = diagnosis.worst();
    const QString detail = worst
        ? worst->cause
        : u"%1 · %2"_s.arg(status.master.value_or(QString()),
            status.election == u"naive" ? tr("naive") : tr("can lose %1").arg(status.canLose));
    return u"%1: %2"_s.arg(
        Headline::of(status, diagnosis).news, printable(withShortNames(detail, status)));
}

void Sidebar::refresh(Cluster *cluster)
{
    QListWidgetItem *item = itemOf(cluster);
    if (!item)
        return;
    Tone tone = Tone::Off;
    QString sign = cluster->isJournal() ? u"folder"_s : u"ghost"_s;
    if (!cluster->isJournal() && cluster->state() == ConnectionState::Live
        && cluster->liveStatus()) {
        const Verdict verdict = cluster->liveDiagnosis().verdict;
        tone = toneOf(verdict);
        sign = iconOf(verdict);
    } else if (cluster->state() == ConnectionState::Lost
        || cluster->state() == ConnectionState::Refused) {
        tone = Tone::Bad;
        sign = u"cross"_s;
    }
    const QString name = printable(cluster->title());
    const QString summary = summaryOf(*cluster);
    item->setText(name);
    // The sidebar omits the summary's details in parentheses, which the window's header shows.
    if (const QString brief = shortened(summary.section(u" ("_s, 0, 0), 70);
        brief != item->data(SummaryRole).toString()) {
        item->setData(SummaryRole, brief);
        m_list->doItemsLayout();
    }
    item->setData(ToneRole, int(tone));
    item->setData(SignRole, sign);
    item->setData(Qt::AccessibleTextRole, u"%1, %2"_s.arg(name, summary));
    item->setToolTip(
        plainTip(cluster->connection() ? summary + u'\n' + cluster->connection()->uri().toString()
                                       : QString()));
    if (m_book.current() == cluster && m_list->currentItem() != item)
        showCurrent();
}

void Sidebar::changeEvent(QEvent *event)
{
    QWidget::changeEvent(event);
    if (event->type() == QEvent::PaletteChange)
        m_add->setIcon(buttonIcon(u"plus"_s, palette()));
}

} // namespace clustd::monitor
