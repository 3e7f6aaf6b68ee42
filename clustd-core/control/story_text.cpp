#include "control/story.h"
#include "control/text_table.h"
#include "util/duration_text.h"

#include <QLocale>

#include <array>
#include <cmath>
#include <utility>

namespace clustd::control {

using namespace Qt::Literals::StringLiterals;
using Kind = Story::Kind;
using Cause = Story::Cause;

namespace {

enum class Phrase : std::uint8_t {
    Failover,
    Switchover,
    FirstMaster,
    MasterAgain,
    NoMaster,
    NoneElected,
    Becoming,
    NotServed,
    Gap,
    WasLost,
    HasReturned,
    WasRestarted,
    FoundNoMaster,
    HasCrashed,
    WasCutOff,
    DaemonDied,
    WasStopped,
    WasStoppedBecause,
    ServiceFailed,
    InMaintenance,
    AskedBy,
    Rule,
    Stalled,
    Suspended,
    SuspendedFor,
    LostContact,
    Unreachable,
    UnreachableFor,
    AwayFor,
    Restarted,
    Started,
    StartedAfter,
    BackAgain,
    BackAfter,
    TwoLost,
    TwoLostFor,
    TwoAgain,
    ServiceRestarted,
    ServiceIsWell,
    Outage,
    IsPaused,
    IsResumed
};

/// In the order of Phrase.
constexpr std::array kStorySentences{
    "Failover %1 → %2",
    "Switchover %1 → %2",
    "%1 became master",
    "%1 is master again",
    "%1 is no longer master",
    "No machine became master",
    "%1 is becoming master",
    "%1 became master, but %2 failed on %3",
    "%1 without service",
    "%1 was lost",
    "%1 was unreachable and has returned",
    "clustd was restarted on %1",
    "there was no master when %1 started",
    "%1 crashed or lost power",
    "%1 was cut off from the majority",
    "the daemon of %1 died",
    "%1 was stopped",
    "%1 was stopped (%2)",
    "%1 failed on %2",
    "maintenance of %1",
    "asked by %1",
    "automatic (%1)",
    "%1 did not run for %2",
    "%1 lost its lease and suspended the service",
    "%1 suspended the service for %2 and stayed master",
    "%1 lost contact with %2",
    "%1 became unreachable",
    "%1 was unreachable for %2",
    "%1 was stopped, and back after %2",
    "clustd was started again",
    "%1 started",
    "%1 started after %2",
    "%1 is reachable again",
    "%1 is reachable again after %2",
    "%1 and %2 lost their connection",
    "%1 and %2 lost their connection for %3",
    "%1 and %2 are connected again",
    "%1 restarted its service %2",
    "%1 failed on %2 and works again",
    "Outage on %1",
    "The cluster was paused",
    "The cluster was resumed",
};
static_assert(kStorySentences.size() == std::size_t(Phrase::IsResumed) + 1);

/// Puts the sentences of one story together.
class Wording
{
public:
    Wording(const Story &story, const std::function<QString(const char *)> &say)
        : m_story(story)
        , m_say(say)
        , m_machine(story.machines.value(0))
    {
    }

    [[nodiscard]] QString text() const
    {
        switch (m_story.kind) {
        case Kind::Role:
            return role();
        case Kind::Connection:
            return connection();
        case Kind::Service:
            return service();
        case Kind::Paused:
            return said(Phrase::IsPaused) + askedBy();
        case Kind::Resumed:
            return said(Phrase::IsResumed) + askedBy();
        }
        return {};
    }

    [[nodiscard]] QString cause() const
    {
        if (m_story.hasFirstMaster)
            return said(Phrase::FoundNoMaster, m_story.to);
        switch (m_story.cause) {
        case Cause::Unknown:
        case Cause::Requested:
            return {};
        case Cause::Lost:
            return said(m_story.to == m_machine ? Phrase::HasReturned : Phrase::WasLost, m_machine);
        case Cause::Restarted:
            return said(Phrase::WasRestarted, m_machine);
        case Cause::Crashed:
            return said(Phrase::HasCrashed, m_machine);
        case Cause::CutOff:
            return said(Phrase::WasCutOff, m_machine);
        case Cause::DaemonDied:
            return said(Phrase::DaemonDied, m_machine);
        case Cause::Automatic:
            return m_story.by.isEmpty() ? QString() : said(Phrase::Rule, m_story.by);
        case Cause::Stopped:
            return m_story.reason.isEmpty()
                ? said(Phrase::WasStopped, m_machine)
                : said(Phrase::WasStoppedBecause, m_machine, m_story.reason);
        case Cause::ServiceFailed:
            return said(Phrase::ServiceFailed, m_story.driver, m_machine) + because(m_story.why);
        case Cause::Maintenance:
            return said(Phrase::InMaintenance, m_machine) + askedBy();
        }
        return {};
    }

private:
    template <typename... Words> [[nodiscard]] QString said(Phrase which, Words &&...words) const
    {
        const char *sentence = kStorySentences[std::size_t(which)];
        const QString text = m_say ? m_say(sentence) : QString::fromUtf8(sentence);
        if constexpr (sizeof...(words) > 0)
            return text.arg(std::forward<Words>(words)...); // At once: a word may hold "%1"
        else
            return text;
    }

    [[nodiscard]] QString duration(std::int64_t ms) const
    {
        QString text = readableDuration(std::chrono::milliseconds(ms));
        return m_say ? text.replace(u'.', QLocale().decimalPoint()) : text;
    }

    [[nodiscard]] QString role() const
    {
        const QString &elected = m_story.elected;
        if (m_story.to.isEmpty() && m_story.failedOn.contains(elected))
            return said(Phrase::NotServed, elected, m_story.driver, m_story.failedOn.join(u", "_s))
                + because(m_story.why);
        const bool isOrdered
            = m_story.cause >= Cause::Automatic && m_story.cause != Cause::ServiceFailed;
        QString text = m_story.hasFirstMaster ? said(Phrase::FirstMaster, m_story.to)
            : m_story.to.isEmpty()            ? unserved()
            : m_story.to == m_machine         ? said(Phrase::MasterAgain, m_machine)
            : isOrdered                       ? said(Phrase::Switchover, m_machine, m_story.to)
                                              : said(Phrase::Failover, m_machine, m_story.to);
        // A planned move that ends an outage has not caused it.
        if (isOrdered && m_story.unservedMs > 0 && m_story.driver.isEmpty())
            text.prepend(service() + u". "_s);
        else if (m_story.gapMs)
            text += u", "_s + said(Phrase::Gap, duration(*m_story.gapMs));
        if (m_story.cause == Cause::Requested)
            return text + askedBy();
        return text + because(m_machine.isEmpty() ? QString() : cause());
    }

    [[nodiscard]] QString unserved() const
    {
        return !m_story.elected.isEmpty() ? said(Phrase::Becoming, m_story.elected)
            : m_machine.isEmpty()         ? said(Phrase::NoneElected)
                                          : said(Phrase::NoMaster, m_machine);
    }

    [[nodiscard]] QString askedBy() const
    {
        const QString by
            = m_story.by.isEmpty() ? QString() : u", "_s + said(Phrase::AskedBy, m_story.by);
        return by + because(m_story.reason);
    }

    [[nodiscard]] static QString because(const QString &why)
    {
        return why.isEmpty() ? QString() : u": "_s + why;
    }

    [[nodiscard]] QString connection() const
    {
        if (m_story.suspendedMs)
            return said(Phrase::SuspendedFor, m_machine, duration(*m_story.suspendedMs));
        if (m_story.wasSuspended)
            return said(Phrase::Suspended, m_machine);
        const QString away = m_story.awayMs > 0 ? duration(m_story.awayMs) : QString();
        QString machine = m_machine;
        if (m_story.machines.size() == 2) {
            // Who lost the connection says so; who was lost does not.
            const bool hasTold[] = {m_story.told.contains(m_story.machines[0]),
                m_story.told.contains(m_story.machines[1])};
            if (hasTold[0] == hasTold[1]) {
                const QString &other = m_story.machines[1];
                return !m_story.wentDown ? said(Phrase::TwoAgain, machine, other)
                    : away.isEmpty()     ? said(Phrase::TwoLost, machine, other)
                                         : said(Phrase::TwoLostFor, machine, other, away);
            }
            machine = m_story.machines[hasTold[0] ? 1 : 0];
        }
        if (m_story.hasStopped && away.isEmpty())
            return m_story.reason.isEmpty()
                ? said(Phrase::WasStopped, machine)
                : said(Phrase::WasStoppedBecause, machine, m_story.reason);
        if (m_story.hasStopped)
            return said(Phrase::AwayFor, machine, away);
        if (!m_story.wentDown && m_story.hasStarted)
            return away.isEmpty() ? said(Phrase::Started, machine)
                                  : said(Phrase::StartedAfter, machine, away);
        if (!m_story.wentDown && m_story.isBack)
            return away.isEmpty() ? said(Phrase::BackAgain, machine)
                                  : said(Phrase::BackAfter, machine, away);
        if (m_story.stalledMs > 0)
            return said(Phrase::Stalled, machine, duration(m_story.stalledMs));
        // A machine without a quorum cannot tell whether it or the others have failed.
        const bool isOneSided = !m_story.missed.contains(machine)
            || (m_story.cause == Cause::CutOff && m_story.machines.size() == 2);
        if (isOneSided && !m_story.missed.isEmpty())
            return said(Phrase::LostContact, m_machine, m_story.missed.join(u", "_s));
        if (isOneSided && m_story.cause == Cause::CutOff)
            return said(Phrase::WasCutOff, machine);
        const QString text = away.isEmpty() ? said(Phrase::Unreachable, machine)
                                            : said(Phrase::UnreachableFor, machine, away);
        return m_story.cause == Cause::Crashed ? text + u": "_s + said(Phrase::HasCrashed, machine)
            : m_story.hasStarted               ? text + u": "_s + said(Phrase::Restarted)
                                               : text;
    }

    [[nodiscard]] QString service() const
    {
        QString text = m_story.driver.isEmpty() ? said(Phrase::Outage, m_machine)
            : m_story.hasRestarted
            ? said(Phrase::ServiceRestarted, m_machine, m_story.driver)
            : said(m_story.isWell ? Phrase::ServiceIsWell : Phrase::ServiceFailed, m_story.driver,
                m_machine);
        if (m_story.unservedMs > 0 && !m_story.unservedSinceMs)
            text += u", "_s + said(Phrase::Gap, duration(m_story.unservedMs));
        return text + because(m_story.why);
    }

    const Story &m_story;
    const std::function<QString(const char *)> &m_say;
    QString m_machine;
};

} // namespace

QString storyText(const Story &story, const std::function<QString(const char *)> &say)
{
    return Wording(story, say).text();
}

QString causeText(const Story &story)
{
    if (story.machines.isEmpty())
        return story.hasFirstMaster ? Wording(story, {}).cause() : QString();
    // With --accept-loss a machine becomes the first master by its own means.
    if (story.cause == Cause::Requested && story.machines.front() == story.to)
        return u"requested by "_s + story.by;
    if (story.cause == Cause::Requested)
        return u"switchover from %1, requested by %2"_s.arg(story.machines.front(), story.by);
    return Wording(story, {}).cause();
}

QString whyMasterText(const Story &story, const std::function<QString(const char *)> &say)
{
    return story.hasFirstMaster ? Wording(story, say).cause() : storyText(story, say);
}

std::span<const char *const> storySentences()
{
    return kStorySentences;
}

} // namespace clustd::control
