#include "drivers/postgresql/replica/rewind_run.h"

#include "drivers/postgresql/files/control_data.h"
#include "drivers/postgresql/replica/copy_progress.h"
#include "drivers/processes/tool_run.h"
#include "util/log_categories.h"

#include <QRegularExpression>

#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr Duration kRewindTimeout = std::chrono::hours(24);
constexpr qsizetype kRewindLinesKeptMax = 20;

} // namespace

RewindRun::RewindRun(QString driver, QObject *parent)
    : QObject(parent)
    , m_driverName(std::move(driver))
{
}

void RewindRun::start(ChildSpec spec, Mode mode, const ResultCallback &then)
{
    m_mode = mode;
    m_plan = {};
    m_plannedAt.reset();
    m_lastLines.clear();
    spec.argv += u"--progress"_s;
    if (mode == Mode::Plan)
        spec.argv += u"--dry-run"_s;
    m_command = new CommandRun(this);
    m_command->start(spec, u"pg_rewind"_s, {kRewindTimeout, Duration::zero(), kKillWithin},
        [this, then](const Outcome &outcome) {
            if (OutputReader *output = m_command->output())
                output->disconnect(this);
            std::exchange(m_command, nullptr)->deleteLater();
            if (std::exchange(m_progress, std::nullopt))
                Q_EMIT progressChanged();
            if (outcome.isOk || (m_mode == Mode::Plan && m_plannedAt))
                then(m_plan);
            else
                then(fail(ErrorCode::System, {}, reasonIn(m_lastLines, outcome.why)));
        });
    if (const OutputReader *output = m_command->output())
        connect(output, &OutputReader::line, this, &RewindRun::handleLine);
}

void RewindRun::cancel()
{
    if (m_command)
        m_command->cutShort(u"was cancelled"_s);
}

void RewindRun::handleLine(const QString &line)
{
    static const QRegularExpression copied(uR"((\d{1,15})/(\d{1,15}) kB \(\d+%\) copied)"_s);
    static const QRegularExpression diverged(u"diverged at WAL location ([0-9A-F]+/[0-9A-F]+)"_s);
    static const QRegularExpression planned(uR"(need to copy (\d{1,12}) MB)"_s);
    if (const QRegularExpressionMatch match = copied.match(line); match.hasMatch()) {
        if (m_mode == Mode::Rewind && m_plannedAt) {
            m_progress = estimateCopyProgress(match.captured(1).toLongLong() << 10,
                match.captured(2).toLongLong() << 10, clusterNow() - *m_plannedAt);
            Q_EMIT progressChanged();
        }
        return;
    }
    qCInfo(lcOutput).noquote() << u"%1: %2"_s.arg(m_driverName, line);
    m_lastLines += line;
    if (m_lastLines.size() > kRewindLinesKeptMax)
        m_lastLines.removeFirst();
    if (const QRegularExpressionMatch match = diverged.match(line); match.hasMatch())
        m_plan.divergenceLsn = parseWalPosition(match.captured(1)).value_or(0);
    if (const QRegularExpressionMatch match = planned.match(line); match.hasMatch()) {
        m_plan.bytesToFetch = match.captured(1).toLongLong() << 20;
        m_plannedAt = clusterNow();
        if (m_mode == Mode::Plan)
            cancel();
    }
}

} // namespace clustd::drivers
