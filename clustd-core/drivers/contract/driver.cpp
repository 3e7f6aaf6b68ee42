#include "drivers/contract/driver.h"

#include "drivers/contract/driver_type.h"

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

QString toText(Phase phase)
{
    switch (phase) {
    case Phase::Stopped:
        return u"stopped"_s;
    case Phase::Starting:
        return u"starting"_s;
    case Phase::Started:
        return u"started"_s;
    case Phase::Promoted:
        return u"promoted"_s;
    case Phase::Stopping:
        return u"stopping"_s;
    case Phase::Failed:
        return u"failed"_s;
    }
    return {};
}

Driver::Driver(DriverConfig config, ProcessScope scope, QObject *parent)
    : QObject(parent)
    , m_config(std::move(config))
    , m_scope(std::move(scope))
{
}

void Driver::adjust(const DriverConfig &config)
{
    const Settings own = m_config.own;
    m_config = config;
    // Drivers may refer to what has not changed.
    if (m_config.own == own)
        m_config.own = own;
    onAdjusted();
}

Driver::Done Driver::withToleratedStatus(Done done)
{
    return [this, done = std::move(done)](const Outcome &outcome) {
        if (outcome.httpStatus)
            Q_EMIT checkAnswered(*outcome.httpStatus);
        done(m_toleratedStatus != 0 && outcome.httpStatus == m_toleratedStatus ? Outcome::ok()
                                                                               : outcome);
    };
}

QString Driver::typeName() const
{
    return m_config.type->name();
}

bool Driver::addFence(guard::FencePlan &plan, const Activation &activation) const
{
    return m_config.type->addFence(plan, m_config, m_scope, activation);
}

void Driver::addRunning(guard::FencePlan & /*plan*/) const
{
}

Advice DriverType::advice(const Settings & /*own*/) const
{
    return {};
}

QString DriverType::suspensionObstacle(const Settings & /*own*/) const
{
    return u"the driver type %1 does not support suspension"_s.arg(name());
}

void DriverType::check(const DriverConfig & /*driver*/, const Site & /*site*/,
    const yaml::KeyReport & /*report*/) const
{
}

bool DriverType::isSameService(const Settings &running, const Settings &fresh) const
{
    return running == fresh;
}

QList<Finding> DriverType::examine(
    const DriverConfig & /*driver*/, const ProcessScope & /*scope*/) const
{
    return {};
}

void Driver::reportLater(const Done &done, const Outcome &outcome)
{
    QMetaObject::invokeMethod(
        this, [done, outcome] { done(outcome); }, Qt::QueuedConnection);
}

} // namespace clustd::drivers
