#include "drivers/webhook/webhook_settings.h"

#include "drivers/network/per_machine.h"
#include "drivers/webhook/webhook_values.h"
#include "util/words.h"

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using yaml::Reading;
using yaml::Section;
using yaml::YamlNode;

namespace {

const QString &defaultBody()
{
    static const QString text
        = u"{\"action\":\"{action}\",\"driver\":\"{driver}\",\"cluster\":\"{cluster}\",\"node\":\"{"
          "node}\",\"master\":\"{master}\",\"previous_master\":\"{previous_master}\",\"term\":{"
          "term},\"reason\":\"{reason}\"}"_s;
    return text;
}

bool isSetToNone(const Section &driver, const QString &key)
{
    const YamlNode *node = driver.find(key);
    return node != nullptr && node->kind == YamlNode::Kind::Scalar && meansNone(node->text);
}

/// Reads the requests of one driver, each of which overrides the driver's common keys.
struct RequestReader
{
    const Section &driver;
    Reading &reading;
    Placeholders known; ///< {target}, if the driver has one

    [[nodiscard]] WebRequest read(const QString &key, const Section &own, WebRequest request) const
    {
        readWebRequest(own, reading, request);
        verifyWebRequest(request, webhookPlaceholders() + known.keys(), key, own, driver, known);
        return request;
    }

    [[nodiscard]] std::optional<WebRequest> readAction(
        const QString &action, const WebRequest &common) const
    {
        if (isSetToNone(driver, action))
            return std::nullopt;
        return read(action, subsection(driver, action, webRequestKeys(), reading), common);
    }
};

QString readTarget(const Section &driver, Reading &reading)
{
    QString target;
    readPerMachine(
        driver, u"target"_s, reading, [&target](const Section &section, const QString &key) {
            target = section.text(key).value_or(QString());
            if (!section.has(key))
                section.fault(key, u"is missing"_s,
                    u"write the provider's id for this machine, such as its server id"_s);
        });
    return target;
}

ReadBack readReadBack(const RequestReader &reader, const WebRequest &common)
{
    const Section &driver = reader.driver;
    const QString key = u"read_back"_s;
    const QString field = u"field"_s;
    const Section own
        = subsection(driver, key, webRequestKeys() + QStringList{field}, reader.reading);
    ReadBack readBack;
    readBack.request = reader.read(key, own, common);
    readBack.field = own.text(field).value_or(QString());
    if (!own.has(field))
        own.fault(field, u"is missing"_s,
            u"name the field of the JSON reply that must equal target: floating_ip.server"_s);
    readBack.machineCount = countMachinesIn(driver, u"target"_s);
    readBack.lookEvery = driver.duration(u"look_every"_s).value_or(readBack.lookEvery);
    readBack.moveTimeout = driver.duration(u"move_timeout"_s).value_or(readBack.moveTimeout);
    for (const auto &[name, value] : {std::pair(u"look_every"_s, readBack.lookEvery),
             std::pair(u"move_timeout"_s, readBack.moveTimeout)}) {
        if (value < std::chrono::seconds(1))
            driver.fault(name, u"is less than a second"_s,
                u"write 30s; a number without a unit means milliseconds"_s);
    }
    if (isSetToNone(driver, u"start"_s))
        driver.fault(u"start"_s, u"is needed to assign the address"_s, u"remove 'start: none'"_s);
    for (const QString &action : {u"stop"_s, u"check"_s}) {
        if (driver.has(action) && !isSetToNone(driver, action))
            driver.fault(action, u"cannot be combined with read_back"_s,
                u"remove it: read_back is the check, and the next master takes over the address"_s);
    }
    return readBack;
}

} // namespace

WebhookSettings readWebhook(const Section &driver, Reading &reading)
{
    WebRequest common;
    common.method = u"POST"_s;
    common.body = defaultBody();
    common.expect = QStringList{u"2xx"_s};
    readWebRequest(driver, reading, common);
    WebRequest query = common;
    query.method = u"GET"_s;
    query.body.reset();

    WebhookSettings own;
    const bool hasReadBack = driver.has(u"read_back"_s);
    RequestReader reader{driver, reading, {}};
    if (hasReadBack || driver.has(u"target"_s)) {
        own.target = readTarget(driver, reading);
        // A witness has no target. A number is valid in JSON with and without quotes.
        reader.known.insert(u"target"_s, own.target.isEmpty() ? u"7"_s : own.target);
    }
    own.retryOn = readStatuses(driver, u"retry_on"_s).value_or(QStringList());
    own.start = reader.readAction(u"start"_s, common);
    if (hasReadBack) {
        own.readBack = readReadBack(reader, query);
    } else {
        own.stop = reader.readAction(u"stop"_s, common);
        if (driver.has(u"check"_s))
            own.check = reader.readAction(u"check"_s, query);
        for (const QString &key : {u"look_every"_s, u"move_timeout"_s}) {
            if (driver.has(key) && !driver.isInDoubt(u"read_back"_s))
                driver.fault(key, u"has no effect without read_back"_s,
                    u"add read_back, or remove this key"_s);
        }
    }
    own.secretFile = readWebSecret(driver,
        (own.start && own.start->usesSecret()) || (own.stop && own.stop->usesSecret())
            || (own.check && own.check->usesSecret())
            || (own.readBack && own.readBack->request.usesSecret()));
    own.caFile = driver.renewedFile(u"ca_file"_s, yaml::RenewedFile::Holds::Authorities)
                     .value_or(QString());
    own.isRequired = driver.choice<bool>(u"required"_s, {{u"true"_s, true}, {u"false"_s, false}})
                         .value_or(false);
    if (own.isRequired && !own.stop)
        driver.fault(u"required"_s, u"needs a stop request, but none is configured"_s,
            u"remove either this key or 'stop: none'"_s);
    return own;
}

} // namespace clustd::drivers
