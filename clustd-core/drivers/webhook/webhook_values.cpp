#include "drivers/webhook/webhook_values.h"

#include "drivers/webhook/webhook_settings.h"

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

const QStringList &webhookPlaceholders()
{
    static const QStringList names{u"term"_s, u"node"_s, u"master"_s, u"previous_master"_s,
        u"cluster"_s, u"reason"_s, u"action"_s, u"driver"_s, kSecretPlaceholder.toString()};
    return names;
}

Placeholders webhookValues(const Activation &activation, const ProcessScope &scope,
    const DriverConfig &driver, const QString &action)
{
    Placeholders values{{u"term"_s, QString::number(activation.token.value())},
        {u"node"_s, scope.node}, {u"master"_s, activation.master},
        {u"previous_master"_s, activation.previousMaster}, {u"cluster"_s, scope.cluster},
        {u"reason"_s, activation.reason}, {u"action"_s, action}, {u"driver"_s, driver.name}};
    if (const QString &target = driver.own.as<WebhookSettings>().target; !target.isEmpty())
        values.insert(u"target"_s, target);
    return values;
}

} // namespace clustd::drivers
