#include "config/sections.h"
#include "drivers/processes/read_commands.h"

#include <QRegularExpression>

namespace clustd::config {
namespace {

using namespace Qt::Literals::StringLiterals;

/// Nobody needs a notification more than that.
constexpr qsizetype kAddressesMax = 16;

void addAddress(const Section &section, const QString &key, const QString &text, QStringList &to)
{
    static const QRegularExpression form(
        u"^[A-Za-z0-9][A-Za-z0-9.!#$%&'*+/=?^_`{|}~-]*(@[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?)?$"_s);
    if (form.match(text).hasMatch())
        to += text;
    else
        section.fault(key, quoted(text) + u" is not a mail address"_s,
            u"write only the address, such as ops@example.com"_s);
}

QStringList readAddresses(const Section &section, const QString &key, Reading &reading)
{
    QStringList to;
    const YamlNode *node = section.find(key);
    if (node != nullptr && node->kind == YamlNode::Kind::List) {
        for (const YamlNode &element : node->children) {
            if (const auto text
                = elementText(element, section.path(key), u"a mail address"_s, reading))
                addAddress(section, key, *text, to);
        }
    } else if (const std::optional<QString> text = section.textOrNone(key);
               text && !text->isEmpty()) {
        addAddress(section, key, *text, to);
    }
    if (to.size() > kAddressesMax)
        section.fault(key, u"has more than %1 addresses"_s.arg(kAddressesMax),
            u"use the address of a mailing list"_s);
    return to;
}

/// `mail: ops@example.com`, a list of them, or a map that also says from whom.
std::optional<Notify::Mail> readMail(const Section &notify, Reading &reading)
{
    const QString key = u"mail"_s;
    const YamlNode *node = notify.find(key);
    if (node == nullptr)
        return std::nullopt;
    Notify::Mail mail;
    if (node->kind == YamlNode::Kind::Map) {
        const Section own = subsection(notify, key, {u"to"_s, u"from"_s}, reading);
        mail.to = readAddresses(own, u"to"_s, reading);
        mail.from = readAddresses(own, u"from"_s, reading).value(0);
        if (!own.has(u"to"_s))
            own.fault(u"to"_s, u"is missing"_s, u"give one address, or a list"_s);
    } else {
        mail.to = readAddresses(notify, key, reading);
    }
    return mail.to.isEmpty() ? std::nullopt : std::optional(mail);
}

std::optional<Notify::Webhook> readWebhook(const Section &notify, Reading &reading)
{
    const QString key = u"webhook"_s;
    if (!notify.has(key))
        return std::nullopt;
    const Section own = subsection(notify, key,
        drivers::webRequestKeys() + QStringList{u"secret_file"_s, u"ca_file"_s}, reading);
    Notify::Webhook webhook;
    webhook.request.method = u"POST"_s;
    webhook.request.expect = QStringList{u"2xx"_s};
    webhook.request.body
        = u"{\"event\":\"{event}\",\"subject\":\"{subject}\",\"text\":\"{text}\",\"cluster\":\"{"
          "cluster}\",\"node\":\"{node}\",\"master\":\"{master}\",\"previous_master\":\"{previous_"
          "master}\",\"term\":{term}}"_s;
    readWebRequest(own, reading, webhook.request);
    verifyWebRequest(webhook.request, notifyPlaceholders(), u"an event"_s, own, own);
    webhook.secretFile = drivers::readWebSecret(own, webhook.request.usesSecret());
    webhook.caFile
        = own.renewedFile(u"ca_file"_s, yaml::RenewedFile::Holds::Authorities).value_or(QString());
    return webhook;
}

} // namespace

const QStringList &notifyPlaceholders()
{
    static const QStringList names{u"event"_s, u"subject"_s, u"text"_s, u"cluster"_s, u"node"_s,
        u"master"_s, u"previous_master"_s, u"term"_s, drivers::kSecretPlaceholder.toString()};
    return names;
}

void readNotify(const Section &top, Config &config, Reading &reading)
{
    const Section notify
        = subsection(top, u"notify"_s, {u"command"_s, u"webhook"_s, u"mail"_s}, reading);
    config.notify.command = drivers::readCommand(notify, u"command"_s, reading);
    config.notify.webhook = readWebhook(notify, reading);
    config.notify.mail = readMail(notify, reading);
}

} // namespace clustd::config
