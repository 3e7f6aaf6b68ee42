#include "drivers/network/network_task.h"

#include "drivers/network/helper_program.h"
#include "drivers/processes/memory_file.h"
#include "util/clock.h"
#include "util/duration_text.h"

#include <algorithm>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr Duration kFirstPause = 250ms;
constexpr Duration kLongestPause = 15s;

} // namespace

NetworkTask::NetworkTask(
    Driver &driver, QString what, const Activation &activation, Duration within, Driver::Done done)
    : NetworkTask(driver,
        driver.scope().mark(driver.config().name)
            + QByteArray::number(qulonglong{activation.token.value()}),
        std::move(what), activation, within, std::move(done))
{
}

NetworkTask::NetworkTask(QObject &owner, QByteArray mark, QString what,
    const Activation &activation, Duration within, Driver::Done done)
    : QObject(&owner)
    , m_owner(owner)
    , m_mark(std::move(mark))
    , m_what(std::move(what))
    , m_activation(activation)
    , m_since(clusterNow())
    , m_end(m_since + within)
    , m_action(this)
    , m_pause(kFirstPause)
{
    m_action.begin(std::move(done));
}

Duration NetworkTask::left() const
{
    return std::max(m_end - clusterNow(), Duration::zero());
}

void NetworkTask::run(const QStringList &argv, const QByteArray &input, Duration most,
    std::function<void(const Reply &)> then)
{
    if (m_isOver)
        return;
    const Result<MemoryFile> question = MemoryFile::of(input);
    Result<MemoryFile> answer = MemoryFile::room(kOutputBytesMax);
    if (!question || !answer) {
        finish(Outcome::failed((question ? answer : question).error().text()));
        return;
    }
    ChildSpec spec = helperSpec(m_mark, argv);
    spec.input = question->descriptor();
    spec.output = answer->descriptor();
    // The owner's child: it may outlive this task by the moment that SIGKILL takes.
    m_run = new CommandRun(&m_owner);
    m_run->start(spec, argv.first(), {std::min(most, left()), Duration::zero(), kKillWithin},
        [task = QPointer(this), run = m_run, then = std::move(then),
            file = std::make_shared<MemoryFile>(std::move(*answer))](const Outcome &outcome) {
            run->deleteLater();
            if (task && !task->m_isOver)
                then({outcome, file->written()});
        });
}

void NetworkTask::noteWait(Duration pause, const QString &why)
{
    if (pause > Duration::zero())
        Q_EMIT askedToWait({clusterNow() + pause, why});
}

void NetworkTask::retry(
    const QString &why, Duration pause, std::function<void()> again, const QString &output)
{
    if (m_isOver)
        return;
    const Duration next = std::max(pause, m_pause);
    // A last try that had no time to get an answer says less than the one before it.
    if (left() > Duration::zero() || m_why.isEmpty()) {
        m_why = why;
        m_output = output;
    }
    if (next >= left()) {
        const QString asked
            = pause > m_pause ? u"; retry allowed after %1"_s.arg(durationText(pause)) : QString();
        const auto took
            = std::chrono::ceil<std::chrono::milliseconds>(clusterNow() - m_since).count();
        finish(Outcome::failed(m_tries == 1
                ? m_why + asked
                : u"%1 (%2 tries in %3 ms)%4"_s.arg(m_why).arg(m_tries).arg(took).arg(asked),
            m_output));
        return;
    }
    ++m_tries;
    m_pause = std::min(m_pause * 2, Duration(kLongestPause));
    m_action.limit(next, std::move(again));
}

void NetworkTask::finish(const Outcome &outcome)
{
    if (std::exchange(m_isOver, true))
        return;
    m_action.lift();
    m_action.later([this, outcome] {
        deleteLater();
        m_action.answer(outcome.isOk
                ? outcome
                : Outcome::failed(m_what + u": "_s + outcome.why, outcome.output));
    });
}

void NetworkTask::cutShort()
{
    if (m_run)
        m_run->cutShort(u"was interrupted"_s);
    finish(Outcome::failed(u"was interrupted"_s));
}

} // namespace clustd::drivers
