#include "drivers/checks/service_probe.h"

#include "drivers/contract/timer_limits.h"

#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

ServiceProbe::ServiceProbe(QObject *parent)
    : QObject(parent)
    , m_addressCheck(this)
{
}

void ServiceProbe::start(
    const ServiceCheck &check, ChildSpec spec, Duration timeout, Driver::Done done)
{
    if (!check.address.isEmpty()) {
        m_addressCheck.start(check.address, timeout, std::move(done));
        return;
    }
    // Discard the previous check command, which may still be running after it was aborted.
    delete m_runningCommand;
    m_runningCommand = new CommandRun(this);
    spec.argv = check.command.argv;
    m_runningCommand->start(spec, u"check"_s, {timeout, Duration::zero(), kKillWithin},
        [this, done = std::move(done)](const Outcome &outcome) {
            std::exchange(m_runningCommand, nullptr)->deleteLater();
            done(outcome);
        });
    if (OutputReader *reader = m_runningCommand->output())
        connect(reader, &OutputReader::line, this, &ServiceProbe::output);
}

void ServiceProbe::cutShort()
{
    m_addressCheck.cutShort();
    if (m_runningCommand)
        m_runningCommand->cutShort(u"was interrupted"_s);
}

} // namespace clustd::drivers
