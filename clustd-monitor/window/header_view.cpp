#include "window/header_view.h"

#include "common/headline.h"
#include "common/theme.h"
#include "model/short_names.h"
#include "views/common/theme.h"
#include "window/header_words.h"
#include "window/sidebar.h"

#include <QDateTime>
#include <QEvent>
#include <QHBoxLayout>
#include <QLabel>
#include <QPainter>
#include <QPushButton>
#include <QTextDocument>
#include <QToolButton>
#include <QVBoxLayout>

#include <algorithm>
#include <array>
#include <chrono>
#include <span>

namespace clustd::monitor {

using namespace std::chrono_literals;
using namespace Qt::Literals::StringLiterals;

using control::Verdict;

namespace {

constexpr int kHeaderMargin = 16;
constexpr int kProblemPadding = 10;
constexpr int kProblemLinesMax = 6;

QLabel *makeWrappingLabel(const QString &name)
{
    auto *label = new QLabel;
    label->setObjectName(name);
    label->setTextFormat(Qt::RichText);
    label->setWordWrap(true);
    label->setTextInteractionFlags(Qt::TextSelectableByMouse);
    label->setSizePolicy(QSizePolicy::Ignored, QSizePolicy::Fixed);
    return label;
}

/// Reserves the full height of the text, which a small window would otherwise squeeze.
void setWrappedText(QLabel *label, const QString &html, int width)
{
    label->setText(html);
    label->setMinimumHeight(0);
    label->setFixedHeight(std::max(0, label->heightForWidth(width)));
}

int heightOfHtml(const QString &html, const QFont &font, int width)
{
    QTextDocument document;
    document.setDefaultFont(font);
    document.setHtml(html);
    document.setTextWidth(width);
    return int(document.size().height());
}

QString furtherProblemHtml(
    const control::Problem &problem, const control::ClusterStatus &status, const QPalette &colors)
{
    const QString cause = wrappable(withShortNames(problem.cause, status)).toHtmlEscaped();
    return u"<br>%1 — %2"_s.arg(inTone(cause, toneOf(problem.level), colors, true),
        printable(problem.remedy).toHtmlEscaped());
}

} // namespace

HeaderView::HeaderView(QWidget *parent)
    : QWidget(parent)
{
    auto *rows = new QVBoxLayout(this);
    rows->setContentsMargins(0, 0, 0, 0);
    rows->setSpacing(0);

    auto *row = new QHBoxLayout;
    row->setContentsMargins(kHeaderMargin, 8, kHeaderMargin, 4);
    row->setSpacing(14);
    rows->addLayout(row);

    m_sign = new QLabel;
    m_sign->setAlignment(Qt::AlignCenter);
    row->addWidget(m_sign);

    auto *texts = new QVBoxLayout;
    texts->setSpacing(2);
    m_headline = makeWrappingLabel(u"headline"_s);
    m_headline->setFont(scaledFont(font(), 1.6));
    m_headline->setMinimumWidth(fontMetrics().height() * 8);
    m_subline = makeWrappingLabel(u"subline"_s);
    auto *firstLine = new QHBoxLayout;
    firstLine->setSpacing(8);
    firstLine->addWidget(m_headline, 1);
    texts->addLayout(firstLine);
    texts->addWidget(m_subline);

    m_alarms = new QWidget;
    m_alarms->setObjectName(u"alarms"_s);
    auto *alarmRow = new QHBoxLayout(m_alarms);
    alarmRow->setContentsMargins(kProblemPadding, 4, kProblemPadding, 4);
    alarmRow->setSpacing(0);
    m_alarmText = makeWrappingLabel(u"problem"_s);
    alarmRow->addWidget(m_alarmText, 1);
    m_alarmMore = new QToolButton;
    m_alarmMore->setAutoRaise(true);
    connect(m_alarmMore, &QToolButton::clicked, this, &HeaderView::alarmsAsked);
    alarmRow->addWidget(m_alarmMore);
    row->addLayout(texts, 1);

    auto *details = new QVBoxLayout;
    details->setContentsMargins(kHeaderMargin, 0, kHeaderMargin, 6);
    details->setSpacing(4);
    details->addWidget(m_alarms);
    m_service = makeWrappingLabel(u"service"_s);
    details->addWidget(m_service);
    rows->addLayout(details);

    const auto button = [this, firstLine](const QString &name, auto asked) {
        auto *made = new QToolButton;
        made->setObjectName(name);
        connect(made, &QToolButton::clicked, this, asked);
        firstLine->addWidget(made);
        return made;
    };
    m_switchover = button(u"switchover"_s, &HeaderView::switchoverAsked);
    m_maintenance = button(u"maintenance"_s, &HeaderView::maintenanceAsked);
    m_pause = button(u"pause"_s, [this] {
        const bool isPaused
            = m_cluster && m_cluster->liveStatus() && m_cluster->liveStatus()->paused;
        if (isPaused)
            Q_EMIT resumeAsked();
        else
            Q_EMIT pauseAsked();
    });
    m_lock = button(u"lock"_s, [this] {
        if (m_isUnlocked)
            Q_EMIT lockAsked();
        else
            Q_EMIT unlockAsked();
    });

    m_banner = new QWidget;
    m_banner->setObjectName(u"banner"_s);
    m_banner->setAutoFillBackground(true);
    auto *bannerRow = new QHBoxLayout(m_banner);
    bannerRow->setContentsMargins(16, 6, 16, 6);
    m_bannerSign = new QLabel;
    bannerRow->addWidget(m_bannerSign);
    m_bannerText = new QLabel;
    m_bannerText->setTextFormat(Qt::PlainText);
    m_bannerText->setWordWrap(true);
    m_bannerText->setTextInteractionFlags(Qt::TextSelectableByMouse);
    bannerRow->addWidget(m_bannerText, 1);
    m_bannerButton = new QPushButton;
    connect(m_bannerButton, &QPushButton::clicked, this, [this] {
        if (m_cluster && m_cluster->cursor() && !m_cluster->isJournal())
            Q_EMIT liveAsked();
        else
            Q_EMIT retryAsked();
    });
    bannerRow->addWidget(m_bannerButton);
    m_bannerChange = new QPushButton;
    m_bannerChange->setObjectName(u"change"_s);
    connect(m_bannerChange, &QPushButton::clicked, this, &HeaderView::changeAsked);
    bannerRow->addWidget(m_bannerChange);
    rows->addWidget(m_banner);

    m_tick.setInterval(1s);
    m_tick.setTimerType(Qt::CoarseTimer);
    connect(&m_tick, &QTimer::timeout, this, &HeaderView::refreshTime);
    refresh();
}

void HeaderView::setCluster(Cluster *cluster)
{
    if (m_cluster)
        m_cluster->disconnect(this);
    m_cluster = cluster;
    if (cluster) {
        connect(cluster, &Cluster::statusChanged, this, &HeaderView::refresh);
        connect(cluster, &Cluster::stateChanged, this, &HeaderView::refresh);
        connect(cluster, &Cluster::cursorChanged, this, &HeaderView::refresh);
        connect(cluster, &QObject::destroyed, this, &HeaderView::refresh);
    }
    refresh();
}

void HeaderView::setUnlocked(bool isUnlocked, const QString &identity)
{
    m_isUnlocked = isUnlocked;
    m_identity = identity;
    refresh();
}

QString HeaderView::headline() const
{
    return m_headline->text();
}

QString HeaderView::subline() const
{
    return m_subline->text();
}

QString HeaderView::bannerText() const
{
    return m_banner->isHidden() ? QString() : m_bannerText->text();
}

void HeaderView::refresh()
{
    const QPalette colors = palette();
    const bool hasStatus = m_cluster && m_cluster->status();
    const bool isPast = m_cluster && m_cluster->cursor();
    const bool isLive = m_cluster && m_cluster->connection() && !isPast
        && m_cluster->state() == ConnectionState::Live;

    const int size = fontMetrics().height() * 3;
    Tone tone = Tone::Off;
    QString sign = u"clock"_s;
    if (hasStatus) {
        const Verdict verdict = m_cluster->diagnosis().verdict;
        tone = m_cluster->isStale() && !isPast ? Tone::Off : toneOf(verdict);
        sign = isLiveStatusStale(*m_cluster) ? u"ghost"_s : iconOf(verdict);
        m_sign->setAccessibleName(verdictWord(m_cluster->diagnosis()));
        m_sign->setToolTip(verdictWord(m_cluster->diagnosis()));
    }
    m_sign->setFixedSize(size, size);
    m_sign->setPixmap(signTile(sign, tone, colors, size, devicePixelRatioF()));

    m_switchover->setText(tr("Switch over …"));
    m_switchover->setIcon(buttonIcon(u"swap"_s, colors));
    m_switchover->setToolTip(tr("Move the master's role to another machine"));
    m_maintenance->setText(tr("Maintenance …"));
    m_maintenance->setIcon(buttonIcon(u"wrench"_s, colors));
    m_maintenance->setToolTip(tr("Keep a machine from being master for a while"));
    const bool isPaused = m_cluster && m_cluster->liveStatus() && m_cluster->liveStatus()->paused;
    m_pause->setText(isPaused ? tr("Resume …") : tr("Pause …"));
    m_pause->setIcon(buttonIcon(isPaused ? u"play"_s : u"pause"_s, colors));
    m_pause->setToolTip(
        isPaused ? tr("Turn automatic actions on again") : tr("Suspend all automatic actions"));
    for (QToolButton *button : {m_switchover, m_maintenance, m_pause}) {
        button->setVisible(m_cluster && m_cluster->connection());
        button->setEnabled(isLive && hasStatus);
    }
    m_lock->setVisible(m_cluster && m_cluster->connection());
    m_lock->setIcon(buttonIcon(m_isUnlocked ? u"unlock"_s : u"lock"_s, colors));
    m_lock->setText(m_identity.isEmpty() ? tr("read-only")
            : m_isUnlocked               ? m_identity
                                         : tr("%1 · read-only").arg(m_identity));
    m_lock->setToolTip(m_isUnlocked
            ? tr("Actions are allowed with this token. Click to lock them again.")
            : tr("This monitor is read-only. Click to enter an admin's token for actions."));
    fitButtons();
    layout()->activate();
    showProblem();
    showService();
    showBanner();
    refreshTime();
    update(); // Its own colour follows the state too
}

/// In a narrow window the buttons keep their signs alone, whatever the texts say.
void HeaderView::fitButtons()
{
    const int em = fontMetrics().height();
    const std::array buttons{m_switchover, m_maintenance, m_pause, m_lock};
    int wanted = em * 56;
    for (const QToolButton *button : buttons)
        wanted += fontMetrics().horizontalAdvance(button->text()) + em * 3;
    const Qt::ToolButtonStyle style
        = width() < wanted ? Qt::ToolButtonIconOnly : Qt::ToolButtonTextBesideIcon;
    for (QToolButton *button : buttons) {
        if (button->toolButtonStyle() != style)
            button->setToolButtonStyle(style);
        if (button->accessibleName() != button->text())
            button->setAccessibleName(button->text());
    }
}

QSize HeaderView::minimumSizeHint() const
{
    return {fontMetrics().height() * 24, QWidget::minimumSizeHint().height()};
}

void HeaderView::resizeEvent(QResizeEvent *event)
{
    QWidget::resizeEvent(event);
    fitButtons();
    layout()->activate(); // The texts are fitted to what the buttons leave.
    showProblem();
    showService();
    refreshTime();
}

void HeaderView::refreshTime()
{
    const QPalette colors = palette();
    const auto show = [](QLabel *label, const QStringList &parts) {
        setWrappedText(label, parts.join(u" · "_s), label->width());
    };
    if (!m_cluster) {
        m_headline->setText({});
        m_subline->setText({});
        m_tick.stop();
        return;
    }
    if (!m_cluster->status()) {
        show(m_headline, {u"<b>%1</b>"_s.arg(printable(m_cluster->title()).toHtmlEscaped())});
        show(m_subline, {Sidebar::summaryOf(*m_cluster)});
        m_tick.stop();
        return;
    }
    show(m_headline, headlineParts(*m_cluster, colors));
    show(m_subline, sublineParts(*m_cluster, colors));
    const bool isGrowing = !m_cluster->cursor() && isVisible();
    if (isGrowing && !m_tick.isActive())
        m_tick.start();
    else if (!isGrowing)
        m_tick.stop();
    if (m_cluster->isStale() && !m_cluster->cursor())
        showBanner();
}

void HeaderView::showProblem()
{
    // These limits only affect texts that quote a driver at length.
    constexpr qsizetype kCauseMax = 500;
    constexpr qsizetype kRemedyMax = 1000;
    constexpr qsizetype kOutputMax = 160;
    const bool isCurrent = m_cluster && m_cluster->status() && !isLiveStatusStale(*m_cluster);
    const control::Diagnosis diagnosis = isCurrent ? m_cluster->diagnosis() : control::Diagnosis();
    m_verdictText = verdictWord(diagnosis);
    m_problemText.clear();
    m_alarms->setVisible(!diagnosis.problems.empty());
    if (diagnosis.problems.empty())
        return;
    const control::Problem &problem = diagnosis.problems.front();
    // The remedy keeps the full names, because it may contain a command.
    const QString cause = shortened(withShortNames(problem.cause, *m_cluster->status()), kCauseMax);
    const QString remedy = tr("What to do: %1").arg(shortened(problem.remedy, kRemedyMax));
    const QString output
        = control::withOutput(problem.cause, problem.output).mid(problem.cause.size());
    if (diagnosis.worst())
        m_problemText = printable(cause) + u'\n' + printable(remedy);

    const Tone tone = toneOf(problem.level);
    m_alarms->setStyleSheet(
        u"#alarms { background: %1; border: 1px solid %2; border-radius: 6px; }"_s.arg(
            toneWash(tone, palette()).name(), toneColor(tone, palette()).name()));
    // An invisible break in the remedy would spoil a command that is copied from it.
    QString html = inTone(wrappable(cause).toHtmlEscaped(), tone, palette(), true)
        + wrappable(shortened(output, kOutputMax)).toHtmlEscaped() + u"<br>"_s
        + printable(remedy).toHtmlEscaped();
    // Further problems are shown whole or not at all.
    const int em = fontMetrics().height();
    int others = int(diagnosis.problems.size()) - 1;
    for (const control::Problem &next : std::span(diagnosis.problems).subspan(1)) {
        const QString longer = html + furtherProblemHtml(next, *m_cluster->status(), palette());
        if (next.level == control::Problem::Level::Advice
            || heightOfHtml(longer, font(), width() - em * 12) > em * kProblemLinesMax)
            break;
        html = longer;
        --others;
    }
    const bool hasMore = others > 0 || problem.cause.size() > kCauseMax
        || problem.remedy.size() > kRemedyMax || output.size() > kOutputMax;
    m_alarmMore->setVisible(hasMore);
    m_alarmMore->setText(others > 0 ? tr("and %n more", nullptr, others) : tr("show all"));
    setWrappedText(m_alarmText, inTone(html, Tone::Text, palette()),
        width() - 2 * (kHeaderMargin + kProblemPadding)
            - (hasMore ? m_alarmMore->sizeHint().width() : 0));
    QString all;
    for (const control::Problem &each : diagnosis.problems)
        all += u"<p>%1</p>"_s.arg(wrappable(problemWords(each)).toHtmlEscaped());
    m_alarms->setToolTip(all);
}

void HeaderView::showService()
{
    const bool isCurrent = m_cluster && m_cluster->status() && !isLiveStatusStale(*m_cluster);
    const QString html = isCurrent ? serviceLine(*m_cluster, palette()) : QString();
    m_service->setVisible(!html.isEmpty());
    setWrappedText(m_service, html, width() - 2 * kHeaderMargin);
}

void HeaderView::showBanner()
{
    const QPalette colors = palette();
    QString text;
    Tone tone = Tone::Warning;
    QString sign = u"clock"_s;
    QString button;
    QString change;
    if (m_cluster && m_cluster->cursor()) {
        const qint64 at = *m_cluster->cursor();
        text = m_cluster->isJournal()
            ? tr("From the journal %1: as it was at %2")
                  .arg(m_cluster->title(), timeWords(at, QDateTime::currentMSecsSinceEpoch()))
            : tr("Showing the past: as it was at %1")
                  .arg(timeWords(at, QDateTime::currentMSecsSinceEpoch()));
        tone = Tone::Accent;
        button = m_cluster->isJournal() ? QString() : tr("Back to live");
    } else if (m_cluster && m_cluster->connection()) {
        const ClusterConnection &connection = *m_cluster->connection();
        const QString age = connection.heardMs() == 0
            ? QString()
            : spanWords((QDateTime::currentMSecsSinceEpoch() - connection.heardMs()) / 1000 * 1000);
        switch (connection.state()) {
        case ConnectionState::Live:
            break;
        case ConnectionState::Connecting:
            if (!connection.trouble().isEmpty()) {
                text = tr("Not connected: %1").arg(connection.trouble());
                sign = u"cross"_s;
                change = tr("Change the address …");
            }
            break;
        case ConnectionState::Stale:
        case ConnectionState::Lost:
            text = tr("OUT OF DATE by %1: the state shown may have changed. %2")
                       .arg(age, connection.trouble());
            tone = Tone::Bad;
            sign = u"warning"_s;
            change = connection.state() == ConnectionState::Lost ? tr("Change the address …")
                                                                 : QString();
            break;
        case ConnectionState::Refused:
            text = tr("Refused: %1").arg(connection.trouble());
            tone = Tone::Bad;
            sign = u"lock"_s;
            button = tr("Try again");
            change = tr("Enter another token …");
            break;
        }
        if (connection.state() != ConnectionState::Live && !text.isEmpty() && isVisible()
            && !m_tick.isActive())
            m_tick.start();
    }
    m_banner->setVisible(!text.isEmpty());
    if (text.isEmpty())
        return;
    QPalette own = m_banner->palette();
    own.setColor(QPalette::Window, toneWash(tone, colors));
    own.setColor(QPalette::WindowText, toneColor(tone, colors));
    m_banner->setPalette(own);
    const int size = fontMetrics().height();
    m_bannerSign->setPixmap(icon(sign, tone, colors, size, devicePixelRatioF()));
    text = printable(text);
    if (isLiveStatusStale(*m_cluster) && m_cluster->state() != ConnectionState::Refused)
        text += u'\n'
            + tr("What to do: %1")
                  .arg(tr("check that the machines are running, and check the network or tunnel to "
                          "them"));
    m_bannerText->setText(text);
    m_bannerButton->setVisible(!button.isEmpty());
    m_bannerButton->setText(button);
    m_bannerChange->setVisible(!change.isEmpty());
    m_bannerChange->setText(change);
}

void HeaderView::changeEvent(QEvent *event)
{
    QWidget::changeEvent(event);
    if (event->type() == QEvent::PaletteChange || event->type() == QEvent::LanguageChange)
        refresh();
}

void HeaderView::paintEvent(QPaintEvent *)
{
    QPainter painter(this);
    Tone tone = Tone::Surface;
    if (m_cluster && m_cluster->status() && !m_cluster->isStale()) {
        const Tone verdict = toneOf(m_cluster->diagnosis().verdict);
        if (verdict == Tone::Bad)
            tone = verdict;
    }
    painter.fillRect(
        rect(), tone == Tone::Surface ? toneColor(tone, palette()) : toneWash(tone, palette()));
    painter.setPen(toneColor(Tone::Line, palette()));
    painter.drawLine(rect().bottomLeft(), rect().bottomRight());
}

void HeaderView::showEvent(QShowEvent *event)
{
    QWidget::showEvent(event);
    refresh();
}

void HeaderView::hideEvent(QHideEvent *event)
{
    QWidget::hideEvent(event);
    m_tick.stop();
}

} // namespace clustd::monitor
