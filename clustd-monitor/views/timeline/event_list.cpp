#include "timeline/event_list.h"

#include "common/flat_header.h"
#include "common/theme.h"

#include <QClipboard>
#include <QGuiApplication>
#include <QKeyEvent>
#include <QMenu>
#include <QScrollBar>
#include <QToolButton>

#include <algorithm>
#include <array>
#include <memory>

namespace clustd::monitor {

using namespace Qt::Literals::StringLiterals;

EventList::EventList(QWidget *parent)
    : QTableView(parent)
{
    setObjectName(u"timelineList"_s);
    setAccessibleName(tr("Events"));
    setAccessibleDescription(
        tr("Newest first. Right expands an incident, Enter shows the cluster at that moment, W "
           "explains why."));
    QTableView::setModel(&m_model);
    setItemDelegate(&m_cells);
    setFrameShape(QFrame::NoFrame);
    setShowGrid(false);
    setMouseTracking(true);
    setWordWrap(false);
    setTabKeyNavigation(false);
    setSelectionBehavior(QAbstractItemView::SelectRows);
    setSelectionMode(QAbstractItemView::ExtendedSelection);
    setEditTriggers(QAbstractItemView::NoEditTriggers);
    setHorizontalScrollMode(QAbstractItemView::ScrollPerPixel);
    setVerticalScrollMode(QAbstractItemView::ScrollPerPixel);
    setContextMenuPolicy(Qt::CustomContextMenu);
    setMinimumHeight(fontMetrics().height() * 4);
    verticalHeader()->hide();
    verticalHeader()->setSectionResizeMode(QHeaderView::Fixed);
    auto *header = new FlatHeader(this);
    setHorizontalHeader(header);
    header->setSigned(EventModel::Name);
    header->setMinimumSectionSize(fontMetrics().height() * 2);
    resetColumns();

    m_new = new QToolButton(this);
    m_new->setObjectName(u"newEvents"_s);
    m_new->setToolTip(tr("Go to the newest events"));
    m_new->hide();
    connect(m_new, &QToolButton::clicked, this, &EventList::showNewest);

    connect(selectionModel(), &QItemSelectionModel::currentRowChanged, this, &EventList::takeRow);
    connect(this, &QAbstractItemView::doubleClicked, this, [this](const QModelIndex &index) {
        const bool isEvent = m_model.storyRowOf(index.row()) != index.row();
        if (index.column() != EventModel::Why && isEvent)
            askMoment(index.row());
    });
    connect(this, &QAbstractItemView::clicked, this, &EventList::click);
    connect(this, &QWidget::customContextMenuRequested, this, [this](const QPoint &at) {
        const int row = indexAt(at).row();
        if (row < 0)
            return;
        const std::unique_ptr<QMenu> menu(makeMenu(row));
        menu->exec(viewport()->mapToGlobal(at));
    });
    connect(&m_model, &QAbstractItemModel::modelReset, this, &EventList::keepRow);
    connect(&m_model, &QAbstractItemModel::rowsRemoved, this, &EventList::countChanged);
    connect(&m_model, &QAbstractItemModel::rowsInserted, this,
        [this](const QModelIndex &, int first, int last) {
            takeNew(first, last);
            Q_EMIT countChanged();
        });
    connect(verticalScrollBar(), &QScrollBar::valueChanged, this, [this](int value) {
        if (value == 0)
            countNew(-m_newCount);
    });
}

void EventList::setStore(const EventStore *store)
{
    m_chosen.reset();
    countNew(-m_newCount);
    m_model.setStore(store);
}

int EventList::chosenRow() const
{
    const QModelIndex current = selectionModel()->currentIndex();
    return current.isValid() && current.row() < m_model.rowCount() ? current.row() : -1;
}

void EventList::selectRow(int row)
{
    m_isChoosing = true;
    QItemSelectionModel *selection = selectionModel();
    if (row < 0) {
        selection->clear();
        m_chosen.reset();
    } else {
        const int column = std::max(0, currentIndex().column());
        selection->setCurrentIndex(m_model.index(row, column),
            QItemSelectionModel::ClearAndSelect | QItemSelectionModel::Rows);
        const QModelIndex first = m_model.index(row, EventModel::Time);
        const QRect place = visualRect(first);
        if (!viewport()->rect().contains(QPoint(1, place.center().y())))
            scrollTo(first, QAbstractItemView::PositionAtCenter);
        m_chosen = m_model.identityOf(row);
    }
    m_isChoosing = false;
}

void EventList::takeRow()
{
    const int row = chosenRow();
    if (m_isChoosing || row < 0 || !m_model.store())
        return;
    m_chosen = m_model.identityOf(row);
    Q_EMIT chosen(m_model.eventIndex(row));
}

/// The model began anew; the person's row is the same as before, if it is still shown.
void EventList::keepRow()
{
    countNew(-m_newCount);
    Q_EMIT countChanged();
    const int row = m_chosen && m_model.store() ? m_model.rowOfIdentity(*m_chosen) : -1;
    if (row >= 0)
        selectRow(row);
}

void EventList::showNewest()
{
    selectRow(-1);
    scrollToTop();
    countNew(-m_newCount);
}

/// New events come in at the top; who reads further down must not lose the place.
void EventList::takeNew(int first, int last)
{
    QScrollBar *bar = verticalScrollBar();
    const int height = verticalHeader()->defaultSectionSize();
    const bool isFollowing = bar->value() == 0 && chosenRow() < 0;
    const bool isAbove = first * height <= bar->value();
    if (isFollowing || !isAbove)
        return;
    const int before = bar->value();
    const int inserted = last - first + 1;
    doItemsLayout();
    bar->setValue(before + inserted * height);
    if (first == 0 && bar->value() > 0)
        countNew(inserted);
}

void EventList::countNew(int more)
{
    m_newCount += more;
    m_new->setVisible(m_newCount > 0);
    m_new->setText(tr("↑ %1 new").arg(m_newCount));
    placeNewButton();
}

void EventList::placeNewButton()
{
    m_new->adjustSize();
    // In the heading, where it covers no event.
    m_new->move(viewport()->x() + viewport()->width() - m_new->width(),
        std::max(0, viewport()->y() - m_new->height()));
    m_new->raise();
}

void EventList::askMoment(int row)
{
    if (row >= 0 && m_model.store())
        Q_EMIT momentAsked(m_model.eventIndex(row));
}

void EventList::askWhy(int row)
{
    if (row >= 0 && m_model.store())
        Q_EMIT whyAsked(m_model.eventIndex(row));
}

/// Folding an event folds its story.
void EventList::fold(bool isUnfolded)
{
    const int story = chosenRow() < 0 ? -1 : m_model.storyRowOf(chosenRow());
    if (story < 0)
        return;
    if (!isUnfolded)
        selectRow(story);
    m_model.setUnfolded(story, isUnfolded);
}

void EventList::click(const QModelIndex &index)
{
    const int row = index.row();
    if (index.column() == EventModel::Why)
        askWhy(row);
    else if (index.column() == EventModel::Name && m_model.storyRowOf(row) == row)
        m_model.setUnfolded(row, m_model.placeOf(row) == EventModel::Place::Story);
}

void EventList::copyRows() const
{
    QList<int> rows;
    for (const QModelIndex &index : selectionModel()->selectedRows())
        rows.append(index.row());
    std::sort(rows.begin(), rows.end());
    QStringList headings;
    for (const int column : {EventModel::Time, EventModel::Machine, EventModel::Term,
             EventModel::Name, EventModel::What})
        headings << m_model.headerData(column, Qt::Horizontal, Qt::DisplayRole).toString();
    if (!rows.isEmpty())
        QGuiApplication::clipboard()->setText(headings.join(u'\t') + u'\n' + m_model.textOf(rows));
}

QMenu *EventList::makeMenu(int row)
{
    auto *menu = new QMenu(this);
    const auto add = [menu](const QString &text, auto &&then) {
        connect(menu->addAction(text), &QAction::triggered, menu, then);
    };
    // Events go on coming in while it is open.
    const auto now = [this, identity = m_model.identityOf(row)] {
        return m_model.store() ? m_model.rowOfIdentity(identity) : -1;
    };
    const QString machine = m_model.store()->nodeOf(m_model.eventAt(row));
    const QString name = m_model.eventAt(row).name;
    add(tr("Why?"), [this, now] { askWhy(now()); });
    add(tr("Show the cluster as it was then"), [this, now] { askMoment(now()); });
    if (m_model.storyRowOf(row) == row) {
        const bool isFolded = m_model.placeOf(row) == EventModel::Place::Story;
        add(isFolded ? tr("Unfold") : tr("Fold"), [this, now, isFolded] {
            if (const int story = now(); story >= 0)
                m_model.setUnfolded(story, isFolded);
        });
    }
    menu->addSeparator();
    add(tr("Copy"), [this] { copyRows(); });
    add(tr("Export events …"), [this] { Q_EMIT exportAsked(); });
    menu->addSeparator();
    add(tr("Only events of %1").arg(machine), [this, machine] { Q_EMIT machineAsked(machine); });
    if (m_model.storyRowOf(row) != row)
        add(tr("Only '%1' events").arg(name), [this, name] { Q_EMIT kindAsked(name); });
    menu->addSeparator();
    add(tr("Default columns"), [this] { resetColumns(); });
    return menu;
}

/// As they are for somebody who never changed them.
void EventList::resetColumns()
{
    QHeaderView *header = horizontalHeader();
    const QFontMetrics metrics = fontMetrics();
    const int em = metrics.height();
    const std::array<std::pair<EventModel::Column, double>, EventModel::kColumns> usual{
        {{EventModel::Time, 11.5}, {EventModel::Machine, 6.5}, {EventModel::Name, 11},
            {EventModel::Term, 4}, {EventModel::What, 20}, {EventModel::Why, 4}}};
    int visual = 0;
    for (const auto &[column, width] : usual) {
        header->setSectionResizeMode(
            column, column == EventModel::What ? QHeaderView::Stretch : QHeaderView::Interactive);
        header->moveSection(header->visualIndex(column), visual++);
        header->resizeSection(column, static_cast<int>(em * width));
    }
    header->resizeSection(EventModel::Time, EventCells::timeWidth(font()));
    // Short words, but not of one length in every language.
    const auto fit = [&](EventModel::Column column, const QString &word) {
        header->resizeSection(column,
            std::max(header->sectionSize(column), metrics.horizontalAdvance(word) + em * 5 / 4));
    };
    fit(EventModel::Term, model()->headerData(EventModel::Term, Qt::Horizontal).toString());
    fit(EventModel::Why, EventModel::tr("why?"));
    verticalHeader()->setDefaultSectionSize(EventCells::rowHeight(font()));
}

void EventList::keyPressEvent(QKeyEvent *event)
{
    if (event->matches(QKeySequence::Copy)) {
        copyRows();
        return;
    }
    if ((event->modifiers() & ~Qt::KeypadModifier) == Qt::NoModifier) {
        switch (event->key()) {
        case Qt::Key_Return:
        case Qt::Key_Enter:
            askMoment(chosenRow());
            return;
        case Qt::Key_Right:
        case Qt::Key_Left:
            fold(event->key() == Qt::Key_Right);
            return;
        case Qt::Key_W:
            askWhy(chosenRow());
            return;
        case Qt::Key_Escape:
            Q_EMIT leaveAsked();
            return;
        default:
            break;
        }
    }
    QTableView::keyPressEvent(event);
}

void EventList::changeEvent(QEvent *event)
{
    QTableView::changeEvent(event);
    if (event->type() == QEvent::FontChange)
        verticalHeader()->setDefaultSectionSize(EventCells::rowHeight(font()));
}

void EventList::resizeEvent(QResizeEvent *event)
{
    QTableView::resizeEvent(event);
    placeNewButton();
}

} // namespace clustd::monitor
