#include "drivers/contract/builtin_types.h"
#include "drivers/contract/secret_file.h"
#include "drivers/network/helper_program.h"
#include "drivers/webhook/assignment_driver.h"
#include "drivers/webhook/webhook_driver.h"
#include "drivers/webhook/webhook_fence.h"

namespace clustd::drivers {
namespace {

using namespace Qt::Literals::StringLiterals;

class WebhookType final : public DriverType
{
public:
    [[nodiscard]] QString name() const override { return u"webhook"_s; }
    [[nodiscard]] QString summary() const override
    {
        return u"notifies a web server about who is master, or moves an address at a provider"_s;
    }

    [[nodiscard]] QList<KeyText> keys() const override
    {
        const QString action = u"`url`, `method`, `headers`, `body`, `expect`; or `none`"_s;
        return {{u"url"_s, u"`https://HOST/PATH`"_s, u"required"_s,
                    u"the URL to call. It may contain placeholders such as {node}, {term}, "
                    u"{action}, {target} and {secret}"_s},
            {u"method"_s, u"`GET`, `POST`, `PUT` ..."_s, u"POST"_s, u"the HTTP method"_s},
            {u"headers"_s, u"names with values"_s, u"none"_s,
                u"the HTTP headers, which may contain placeholders"_s},
            {u"body"_s, u"text, or `none`"_s, u"a JSON object that describes the action"_s,
                u"the request body, which may contain placeholders"_s},
            {u"expect"_s, u"`2xx`, `204`, `[200, 404]`"_s, u"2xx"_s,
                u"the HTTP statuses that mean success"_s},
            {u"start"_s, action, u"the keys above"_s,
                u"overrides for the request that is sent when this machine becomes master"_s},
            {u"stop"_s, action, u"the keys above"_s,
                u"overrides for the request that is sent when this machine stops being master"_s},
            {u"check"_s, action, u"none"_s, u"a request that the master sends as a health check"_s},
            {u"target"_s, u"text"_s, u"required with `read_back`"_s,
                u"the value of {target}, such as the provider's server id. Per machine: "
                u"`{web-1: ..., web-2: ...}`"_s},
            {u"read_back"_s, u"`field`, `url`, `method`, `headers`, `body`, `expect`"_s, u"none"_s,
                u"a request that reads where the address is assigned. `field` in its JSON "
                u"reply must equal `target`"_s},
            {u"look_every"_s, u"time"_s, u"30s"_s,
                u"how often the master verifies the assignment (`read_back` only)"_s},
            {u"move_timeout"_s, u"time"_s, u"30s"_s,
                u"the longest time that the provider takes to move the address (`read_back` "
                u"only)"_s},
            {u"retry_on"_s, u"`423`, `[409, 423]`"_s, u"none"_s,
                u"HTTP statuses to retry, in addition to 408, 429 and 5xx"_s},
            {u"secret_file"_s, u"path, or `credential:NAME`"_s, u"none"_s,
                u"a file with the value of {secret}. clustd reads it for each request and "
                u"never shows it"_s},
            {u"ca_file"_s, u"path"_s, u"the system's CAs"_s,
                u"a PEM file with the trusted certificates. It must be readable by all users"_s},
            {u"required"_s, u"`true`, `false`"_s, u"false"_s,
                u"whether this machine counts as active until the server has answered the "
                u"`stop` request"_s}};
    }

    [[nodiscard]] Settings read(const yaml::Section &section, yaml::Reading &reading) const override
    {
        return Settings(readWebhook(section, reading));
    }

    /// A provider that is down is no reason to move the service.
    [[nodiscard]] Advice advice(const Settings &settings) const override
    {
        Advice advice;
        if (const auto &readBack = settings.as<WebhookSettings>().readBack)
            advice.timeouts.start = readBack->moveTimeout;
        advice.onFailure = OnFailure::Ignore;
        advice.suspends = true;
        return advice;
    }

    void check(const DriverConfig &driver, const Site & /*site*/,
        const yaml::KeyReport &report) const override
    {
        if (driver.own.as<WebhookSettings>().readBack && driver.runOn != RunOn::Master)
            report.fault(u"run_on"_s, u"makes several machines assign the address to themselves"_s,
                u"remove this key: only the master may have the address"_s);
        if (driver.own.as<WebhookSettings>().isRequired)
            report.warn(u"required"_s,
                u"only works while the server can be reached: if a partitioned master cannot reach "
                u"it, two machines may be active"_s,
                u"let the server accept, but ignore, requests with a lower {term} than it has "
                u"seen"_s);
    }

    [[nodiscard]] bool isSameService(const Settings &running, const Settings &fresh) const override
    {
        WebhookSettings own = running.as<WebhookSettings>();
        const auto &next = fresh.as<WebhookSettings>();
        own.check = next.check;
        own.retryOn = next.retryOn;
        if (own.readBack && next.readBack)
            own.readBack = next.readBack;
        return Settings(own) == fresh;
    }

    [[nodiscard]] bool directsClients(const Settings &own) const override
    {
        return own.as<WebhookSettings>().readBack.has_value();
    }

    [[nodiscard]] bool hasProcesses() const override { return false; }
    [[nodiscard]] QString suspensionObstacle(const Settings &settings) const override
    {
        const auto &own = settings.as<WebhookSettings>();
        return own.isRequired && own.stop ? u"the webhook has 'required: true'"_s : QString();
    }

    [[nodiscard]] QString describe(const DriverConfig &driver) const override
    {
        const auto &own = driver.own.as<WebhookSettings>();
        const WebRequest *any = own.start ? &*own.start : own.stop ? &*own.stop : nullptr;
        return any == nullptr ? u"check only"_s : serverOf(fill(any->url, {}, TextKind::Url));
    }

    [[nodiscard]] QList<Finding> examine(
        const DriverConfig &driver, const ProcessScope & /*scope*/) const override
    {
        const auto &own = driver.own.as<WebhookSettings>();
        QList<Finding> list{examineHelper(driver.name, u"curl"_s, u"curl"_s)};
        if (!own.secretFile.isEmpty())
            list += SecretFile(own.secretFile).examine(driver.name);
        return list;
    }

    [[nodiscard]] std::unique_ptr<Driver> make(
        const DriverConfig &driver, const ProcessScope &scope) const override
    {
        if (driver.own.as<WebhookSettings>().readBack)
            return std::make_unique<AssignmentDriver>(driver, scope);
        return std::make_unique<WebhookDriver>(driver, scope);
    }

    [[nodiscard]] bool addFence(guard::FencePlan &plan, const DriverConfig &driver,
        const ProcessScope &scope, const Activation &activation) const override
    {
        const auto &own = driver.own.as<WebhookSettings>();
        return !own.isRequired || !own.stop
            || addWebhookFence(plan, driver, own, scope, activation);
    }
};

} // namespace

const DriverType *webhookType()
{
    static const WebhookType type;
    return &type;
}

} // namespace clustd::drivers
