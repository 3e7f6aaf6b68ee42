#include "drivers/dns/dns_driver.h"

#include "control/client_outage.h"
#include "drivers/dns/cloudflare.h"
#include "drivers/dns/dynamic_update.h"
#include "util/clock.h"

#include <algorithm>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

DnsTrouble leaseIsOver()
{
    return {.why = u"the lease has expired, so the DNS record is not changed"_s};
}

DnsDriver::DnsDriver(DriverConfig config, ProcessScope scope, QObject *parent)
    : ProviderDriver(std::move(config), std::move(scope), parent)
{
    if (own().provider == DnsSettings::Provider::Cloudflare)
        m_provider = std::make_unique<Cloudflare>(own());
    else
        m_provider = std::make_unique<DynamicUpdate>(own());
}

DnsDriver::~DnsDriver() = default;

void DnsDriver::start(const Activation &activation, Done done)
{
    recordStart(activation);
    m_isStarted = true;
    correct(begin(u"start"_s, activation, config().timeouts.start, std::move(done)), false);
}

void DnsDriver::stop(const Activation &activation, Done done)
{
    end(activation, u"stop"_s, std::move(done));
}

void DnsDriver::fence(
    const Activation &activation, Duration /*within*/, Duration /*killWithin*/, Done done)
{
    end(activation, u"fence"_s, std::move(done));
}

void DnsDriver::end(const Activation &activation, const QString &what, Done done)
{
    cutShort();
    m_isStarted = false;
    m_nextLook = {};
    clearFailedReads();
    answer(what, activation, Outcome::ok(), std::move(done));
}

ProviderDriver::ProviderSettings DnsDriver::providerSettings() const
{
    return {own().secretFile, own().lookEvery, own().machineCount};
}

void DnsDriver::verifyAccess(NetworkTask &task, const AccessCallback &then)
{
    const auto conclude = [&task, then](const std::optional<DnsTrouble> &trouble) {
        using Kind = AccessResult::Kind;
        if (!trouble)
            return then({});
        task.noteWait(trouble->pause, trouble->why);
        then({trouble->isPassing ? Kind::Unavailable : Kind::Refused, trouble->why});
    };
    read(task, [this, &task, conclude](const DnsProvider::Found &found) {
        if (found)
            m_provider->testWrite(task, conclude);
        else
            conclude(found.error());
    });
}

void DnsDriver::read(NetworkTask &task, const std::function<void(const DnsProvider::Found &)> &then)
{
    m_provider->read(task, [this, then](const DnsProvider::Found &found) {
        if (found) {
            // A wrong TTL or an additional record does not keep all clients away.
            const bool isHere = std::ranges::find_first_of(
                                    *found, own().wanted, {}, &DnsRecord::value, &DnsRecord::value)
                != found->end();
            recordPointing(isHere ? Pointing::Here : Pointing::Elsewhere);
            clearFailedReads();
        }
        then(found);
    });
}

void DnsDriver::reportFailedRead(const DnsTrouble &trouble)
{
    if (++m_failedReadCount > 1 || !trouble.isPassing)
        Q_EMIT alarmed(control::kUnconfirmedAssignmentAlarm,
            u"clustd cannot verify that %1 still points to this machine (%2)"_s.arg(
                own().name, trouble.why));
}

void DnsDriver::clearFailedReads()
{
    if (std::exchange(m_failedReadCount, 0) > 0)
        Q_EMIT alarmed(control::kUnconfirmedAssignmentAlarm, {});
}

void DnsDriver::correct(NetworkTask *task, bool isWritten)
{
    read(*task, [this, task, isWritten](const DnsProvider::Found &found) {
        if (!found) {
            onTrouble(task, found.error(), isWritten);
            return;
        }
        const DnsRecords wanted = own().replacementFor(*found);
        if (*found == wanted) {
            m_nextLook = clusterNow() + own().lookEvery;
            task->finish(Outcome::ok());
            return;
        }
        if (isWritten) {
            onTrouble(task,
                {.why = u"%1 still points to %2 after it was changed to %3; it may have other "
                        u"records that cannot coexist with this type"_s.arg(
                            own().name, toText(*found), toText(wanted)),
                    .isPassing = true},
                false);
            return;
        }
        Q_EMIT output(
            u"%1 points to %2 -> set to %3"_s.arg(own().name, toText(*found), toText(wanted)));
        m_provider->write(
            *task, *found, wanted, [this, task](const std::optional<DnsTrouble> &trouble) {
                if (trouble)
                    return onTrouble(task, *trouble, false);
                recordPointing(Pointing::Unknown);
                correct(task, true);
            });
    });
}

void DnsDriver::onTrouble(NetworkTask *task, const DnsTrouble &trouble, bool isWritten)
{
    task->noteWait(trouble.pause, trouble.why);
    if (trouble.isPassing)
        task->retry(
            trouble.why, trouble.pause, [this, task, isWritten] { correct(task, isWritten); });
    else
        task->finish(Outcome::failed(trouble.why));
}

void DnsDriver::check(const Activation &activation, Done done)
{
    const QString what = u"check"_s;
    const bool isKnown = m_isStarted && (isPaused() || clusterNow() < m_nextLook || isToWait());
    if (isKnown)
        answer(what, activation, Outcome::ok(), std::move(done));
    else if (!m_isStarted && isOutsideMastership(activation))
        answer(what, activation, Outcome::failed(u"was not started"_s), std::move(done));
    else
        look(begin(what, activation, config().timeouts.check, std::move(done)));
}

void DnsDriver::look(NetworkTask *task)
{
    read(*task, [this, task](const DnsProvider::Found &found) {
        if (!found && m_isStarted) {
            // Nobody knows that it is wrong.
            m_nextLook = clusterNow() + own().lookEvery;
            task->noteWait(found.error().pause, found.error().why);
            Q_EMIT output(found.error().why + u" -> will check again later"_s);
            reportFailedRead(found.error());
            task->finish(Outcome::ok());
        } else if (!found) {
            task->finish(Outcome::failed(found.error().why));
        } else if (*found == own().replacementFor(*found)) {
            m_nextLook = clusterNow() + own().lookEvery;
            task->finish(Outcome::ok());
        } else if (m_isStarted) {
            Q_EMIT output(u"%1 was changed by somebody else"_s.arg(own().name));
            correct(task, false);
        } else {
            task->finish(Outcome::failed(u"%1 points to %2, not to %3"_s.arg(
                own().name, toText(*found), toText(own().wanted))));
        }
    });
}

} // namespace clustd::drivers
