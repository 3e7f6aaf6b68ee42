#include "drivers/contract/builtin_types.h"
#include "drivers/contract/secret_file.h"
#include "drivers/dns/dns_driver.h"
#include "drivers/network/helper_program.h"

namespace clustd::drivers {
namespace {

using namespace Qt::Literals::StringLiterals;

class DnsType final : public DriverType
{
public:
    [[nodiscard]] QString name() const override { return u"dns"_s; }
    [[nodiscard]] QString summary() const override
    {
        return u"a DNS name that points to the master"_s;
    }

    [[nodiscard]] QList<KeyText> keys() const override
    {
        return {{u"provider"_s, u"`cloudflare`, `rfc2136`"_s, u"required"_s,
                    u"where the zone is hosted: at Cloudflare, or on a server that accepts dynamic "
                    u"updates"_s},
            {u"record"_s, u"`www.example.com`"_s, u"required"_s,
                u"the DNS name that points to the master"_s},
            {u"target"_s, u"address, list of addresses, or name"_s, u"required"_s,
                u"what the name points to while this machine is master. Per machine: `{web-1: "
                u"..., web-2: ...}`"_s},
            {u"ttl"_s, u"time"_s, u"60s"_s, u"how long resolvers may cache the record"_s},
            {u"zone"_s, u"`example.com`"_s, u"derived from `record`"_s,
                u"the zone that contains the record"_s},
            {u"look_every"_s, u"time"_s, u"30s"_s,
                u"how often the master verifies that the name still points to it"_s},
            {u"token_file"_s, u"path, or `credential:NAME`"_s, u"required for `cloudflare`"_s,
                u"a file with an API token that has the permission 'Zone: DNS: Edit'"_s},
            {u"proxied"_s, u"`true`, `false`"_s, u"the record's present setting"_s,
                u"whether Cloudflare proxies the traffic (`cloudflare` only)"_s},
            {u"base_url"_s, u"`https://HOST/PATH`"_s, u"Cloudflare's API"_s,
                u"the URL of the API (`cloudflare` only)"_s},
            {u"server"_s, u"`HOST`, `HOST:PORT`"_s, u"required for `rfc2136`"_s,
                u"the primary DNS server of the zone"_s},
            {u"key_file"_s, u"path, or `credential:NAME`"_s, u"required for `rfc2136`"_s,
                u"a file with the TSIG key, as printed by tsig-keygen"_s}};
    }

    [[nodiscard]] Settings read(const yaml::Section &section, yaml::Reading &reading) const override
    {
        return Settings(readDns(section, reading));
    }

    /// Of one name, several servers may have records.
    [[nodiscard]] QList<ExclusiveResource> owned(const Settings &settings) const override
    {
        const auto &own = settings.as<DnsSettings>();
        const QString where = own.server.isEmpty() ? QString() : u" at "_s + own.server;
        return {{ExclusiveResource::Kind::Record, own.name + where, u"record"_s}};
    }

    /// A provider that is down is no reason to move the service.
    [[nodiscard]] Advice advice(const Settings & /*own*/) const override
    {
        Advice advice;
        advice.onFailure = OnFailure::Ignore;
        advice.suspends = true;
        return advice;
    }

    void check(const DriverConfig &driver, const Site & /*site*/,
        const yaml::KeyReport &report) const override
    {
        if (driver.runOn != RunOn::Master)
            report.fault(u"run_on"_s, u"makes several machines point the same name to themselves"_s,
                u"remove this key: the DNS name must point only to the master"_s);
    }

    [[nodiscard]] bool isSameService(const Settings &running, const Settings &fresh) const override
    {
        DnsSettings own = running.as<DnsSettings>();
        own.lookEvery = fresh.as<DnsSettings>().lookEvery;
        own.machineCount = fresh.as<DnsSettings>().machineCount;
        return Settings(own) == fresh;
    }

    [[nodiscard]] bool directsClients(const Settings & /*own*/) const override { return true; }
    [[nodiscard]] std::chrono::seconds clientCacheTime(const Settings &settings) const override
    {
        constexpr int kAutomaticTtl = 300; // Cloudflare uses it for a TTL of 1 s.
        const auto &own = settings.as<DnsSettings>();
        if (own.wanted.empty() || own.isProxied.value_or(false))
            return {};
        const int ttl = own.wanted.front().ttl;
        return std::chrono::seconds(
            ttl == 1 && own.provider == DnsSettings::Provider::Cloudflare ? kAutomaticTtl : ttl);
    }

    [[nodiscard]] bool hasProcesses() const override { return false; }
    [[nodiscard]] QString suspensionObstacle(const Settings & /*own*/) const override { return {}; }

    [[nodiscard]] QString describe(const DriverConfig &driver) const override
    {
        const auto &own = driver.own.as<DnsSettings>();
        return u"%1 -> %2"_s.arg(own.name, toText(own.wanted));
    }

    [[nodiscard]] QList<Finding> examine(
        const DriverConfig &driver, const ProcessScope & /*scope*/) const override
    {
        const auto &own = driver.own.as<DnsSettings>();
        const QString package = u"bind9-dnsutils"_s;
        QList<Finding> list;
        if (own.provider == DnsSettings::Provider::Cloudflare)
            list += examineHelper(driver.name, u"curl"_s, u"curl"_s);
        else
            list += {examineHelper(driver.name, u"dig"_s, package),
                examineHelper(driver.name, u"nsupdate"_s, package)};
        list += SecretFile(own.secretFile).examine(driver.name);
        return list;
    }

    [[nodiscard]] std::unique_ptr<Driver> make(
        const DriverConfig &driver, const ProcessScope &scope) const override
    {
        return std::make_unique<DnsDriver>(driver, scope);
    }

    /// None: a record runs nothing, and the next master overwrites it.
    [[nodiscard]] bool addFence(guard::FencePlan & /*plan*/, const DriverConfig & /*driver*/,
        const ProcessScope & /*scope*/, const Activation & /*activation*/) const override
    {
        return true;
    }
};

} // namespace

const DriverType *dnsType()
{
    static const DnsType type;
    return &type;
}

} // namespace clustd::drivers
