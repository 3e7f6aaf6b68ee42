#include "drivers/processes/command_run.h"

#include "util/duration_text.h"

#include <csignal>

namespace clustd::drivers {
namespace {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

/// How long a command that was cut short is waited for: SIGKILL leaves it nothing to do but vanish.
constexpr Duration kCutWait = 100ms;

/// systemd sets INVOCATION_ID in a unit.
QString sandboxHint(const QString &output)
{
    return output.contains(u"Read-only file system") && qEnvironmentVariableIsSet("INVOCATION_ID")
        ? u", probably because the sandbox of clustd's unit forbids a write"_s
        : QString();
}

} // namespace

CommandRun::CommandRun(QObject *parent)
    : QObject(parent)
    , m_child(new ChildProcess(this))
    , m_action(this)
{
    connect(m_child, &ChildProcess::ended, this, &CommandRun::onEnded);
}

CommandRun::~CommandRun() = default;

void CommandRun::start(
    const ChildSpec &spec, const QString &what, const CommandLimits &limits, Driver::Done done)
{
    m_what = what;
    m_limits = limits;
    m_action.begin(std::move(done));
    const Result<void> started = m_child->start(spec);
    if (!started) {
        m_isStillborn = true;
        m_action.answerLater(Outcome::failed(u"%1: %2"_s.arg(what, started.error().text())));
        return;
    }
    m_reader = new OutputReader(m_child->takeOutput(), parent());
    connect(
        m_reader, &OutputReader::line, this, [this](const QString &text) { m_lastLine = text; });
    m_action.limit(limits.within, [this] { onTimeout(); });
}

void CommandRun::cutShort(const QString &why)
{
    if (!m_action.isOn())
        return;
    if (m_isKilling) {
        QTimer::singleShot(timerSpan(kCutWait), this, m_action.whileOn([this] { giveUp(); }));
        return;
    }
    m_failure = u"%1 %2"_s.arg(m_what, why);
    m_limits.killWithin = kCutWait;
    kill();
}

void CommandRun::onEnded(const ChildEnd &end)
{
    if (m_reader)
        m_reader->drain();
    m_isStillborn = !end.execError.isEmpty();
    if (end.signal == 0 && !m_isStillborn)
        m_exitCode = end.exitCode;
    if (m_failure.isEmpty() && !end.isOk())
        m_failure = u"%1 %2%3"_s.arg(m_what, end.text(), sandboxHint(m_lastLine));
    m_action.answer(m_failure.isEmpty() ? Outcome::ok() : Outcome::failed(m_failure, m_lastLine));
}

void CommandRun::onTimeout()
{
    m_failure = u"%1 took longer than %2"_s.arg(m_what, durationText(timerSpan(m_limits.within)));
    if (m_limits.grace <= Duration::zero()) {
        kill();
        return;
    }
    m_child->signalGroup(SIGTERM);
    m_child->signalGroup(SIGCONT);
    m_action.limit(m_limits.grace, [this] { kill(); });
}

void CommandRun::kill()
{
    m_isKilling = true;
    m_child->signalGroup(SIGKILL);
    m_action.limit(m_limits.killWithin, [this] { giveUp(); });
}

/// The process is beyond reach: it stays a child of the driver, which goes on without it.
void CommandRun::giveUp()
{
    m_child->disconnect(this);
    m_child->setParent(parent());
    connect(m_child, &ChildProcess::ended, m_child, &QObject::deleteLater);
    m_action.answer(m_child->isCheck()
            ? Outcome::failed(m_failure, m_lastLine)
            : Outcome::failed(u"%1; pid %2 survived SIGKILL"_s.arg(m_failure).arg(sessionId())));
}

} // namespace clustd::drivers
