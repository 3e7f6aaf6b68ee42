#include "drivers/network/web_request.h"

#include "drivers/contract/secret_file.h"
#include "util/ipv6_brackets.h"
#include "util/words.h"

#include <QJsonDocument>
#include <QRegularExpression>
#include <QUrl>

#include <algorithm>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using yaml::Reading;
using yaml::Section;
using yaml::YamlNode;

namespace {

constexpr qsizetype kTextMax = qsizetype{8} * 1024; ///< Of a URL, a header or a body

const QString *headerOf(const WebRequest &request, const QString &name)
{
    const auto found
        = std::find_if(request.headers.begin(), request.headers.end(), [&name](const auto &header) {
              return header.first.compare(name, Qt::CaseInsensitive) == 0;
          });
    return found == request.headers.end() ? nullptr : &found->second;
}

TextKind bodyKind(const WebRequest &request)
{
    if (const QString *type = headerOf(request, u"Content-Type"_s)) {
        if (type->contains(u"json", Qt::CaseInsensitive))
            return TextKind::Json;
        return type->contains(u"x-www-form-urlencoded", Qt::CaseInsensitive) ? TextKind::Form
                                                                             : TextKind::Plain;
    }
    const QString text = request.body.value_or(QString()).trimmed();
    return text.startsWith(u'[') || (text.startsWith(u'{') && !text.startsWith(u"{secret}"))
        ? TextKind::Json
        : TextKind::Plain;
}

} // namespace

const QStringList &webRequestKeys()
{
    static const QStringList keys{u"url"_s, u"method"_s, u"headers"_s, u"body"_s, u"expect"_s};
    return keys;
}

void readWebRequest(const Section &section, Reading &reading, WebRequest &request)
{
    request.url = section.text(u"url"_s).value_or(request.url);
    if (const std::optional<QString> method = section.text(u"method"_s)) {
        static const QRegularExpression form(u"^[A-Za-z]{1,16}$"_s);
        request.method = method->toUpper();
        section.isKeyword(u"method"_s, request.method);
        if (!form.match(*method).hasMatch())
            section.fault(u"method"_s, quoted(*method) + u" is not an HTTP method"_s,
                u"use GET, POST, PUT, PATCH or DELETE"_s);
    }
    const Section headers
        = Section::ofAnyKeys(section.find(u"headers"_s), section.path(u"headers"_s), reading);
    for (const QString &name : headers.keys()) {
        static const QRegularExpression form(u"^[A-Za-z0-9!#$%&'*+.^_`|~-]+$"_s);
        if (!form.match(name).hasMatch())
            headers.fault(name, u"is not a header name"_s, u"use letters, digits and '-'"_s);
        const std::optional<QString> value = headers.text(name);
        std::erase_if(request.headers, [&name](const auto &header) {
            return header.first.compare(name, Qt::CaseInsensitive) == 0;
        });
        request.headers.emplace_back(name, value.value_or(QString()));
    }
    if (const std::optional<QString> body = section.textOrNone(u"body"_s))
        request.body = body->isEmpty() ? std::nullopt : body;
    request.expect = readStatuses(section, u"expect"_s).value_or(request.expect);
}

std::optional<QStringList> readStatuses(const Section &section, const QString &key)
{
    const YamlNode *node = section.find(key);
    if (node == nullptr)
        return std::nullopt;
    static const QRegularExpression form(u"^[1-5][0-9x]{2}$"_s);
    QStringList patterns;
    if (node->kind == YamlNode::Kind::List) {
        for (const YamlNode &one : node->children)
            patterns += one.text.toLower();
    } else {
        patterns += section.text(key).value_or(u"2xx"_s).toLower();
    }
    const bool isGood = !patterns.isEmpty()
        && std::all_of(patterns.cbegin(), patterns.cend(),
            [](const QString &one) { return form.match(one).hasMatch(); });
    if (!isGood)
        section.fault(key, u"is not an HTTP status"_s, u"write 2xx, 204 or [200, 404]"_s);
    return patterns;
}

void verifyWebRequest(const WebRequest &request, const QStringList &placeholders,
    const QString &purpose, const Section &own, const Section &above, const Placeholders &known)
{
    const auto fault = [&](const QString &key, const QString &what, const QString &remedy) {
        (own.has(key) ? own : above).fault(key, what, remedy);
    };
    if (request.url.isEmpty()) {
        if (!own.isInDoubt(u"url"_s) && !above.isInDoubt(u"url"_s))
            fault(u"url"_s, u"is missing"_s, u"give the URL to call: https://example.com/hook"_s);
        return;
    }
    Placeholders sample;
    for (const QString &name : placeholders)
        sample.insert(name, known.value(name, name == u"term" ? u"7"_s : u"x"_s));
    const HttpRequest filled = request.filled(sample, {});
    const QString inBrackets
        = bracketed(request.url).section(u'/', 0, 2); // The rest may be secret.
    if (!inBrackets.isEmpty())
        fault(
            u"url"_s, u"has an IPv6 address without brackets"_s, u"write %1/..."_s.arg(inBrackets));
    else if (!request.url.startsWith(u"{secret}") && !isWebAddress(filled.url))
        fault(u"url"_s, u"is not a valid HTTP(S) URL"_s,
            u"write https://HOST/PATH; percent-encode everything except letters, digits and "
            u"-._~/?=&"_s);
    static const QRegularExpression loopback(uR"(^(localhost|127(\.\d+){3}|::1)$)"_s);
    const QUrl url = QUrl::fromEncoded(filled.url);
    if (request.usesSecret() && url.scheme() == u"http" && !url.host().contains(loopback))
        (own.has(u"url"_s) ? own : above)
            .warn(u"url"_s, u"sends {secret} unencrypted"_s, u"use https://"_s);
    QStringList texts{request.url, request.body.value_or(QString())};
    for (const auto &[name, value] : request.headers)
        texts += value;
    for (const QString &text : texts) {
        const auto [word, meant] = misspeltPlaceholder(text, placeholders);
        const QString key = text == request.url ? u"url"_s
            : text == request.body              ? u"body"_s
                                                : u"headers"_s;
        if (!word.isEmpty())
            fault(key, u"has the unknown placeholder {%1}"_s.arg(word),
                u"did you mean {%1}?"_s.arg(meant));
        if (text.size() > kTextMax)
            fault(key, u"is longer than %1 characters"_s.arg(kTextMax), u"shorten it"_s);
    }
    QJsonParseError error;
    if (request.body && bodyKind(request) == TextKind::Json
        && QJsonDocument::fromJson(*filled.body, &error).isNull())
        fault(u"body"_s,
            u"is not valid JSON with the values for %1: %2 at character %3"_s
                .arg(purpose, error.errorString())
                .arg(error.offset),
            u"put placeholders in quotes, or declare the format with a Content-Type header"_s);
}

bool WebRequest::isExpected(int status) const
{
    return isStatusAmong(status, expect);
}

bool isStatusAmong(int status, const QStringList &patterns)
{
    const QString text = QString::number(status);
    return std::any_of(patterns.begin(), patterns.end(), [&text](const QString &one) {
        return text.size() == one.size()
            && std::equal(one.begin(), one.end(), text.begin(),
                [](QChar wanted, QChar digit) { return wanted == u'x' || wanted == digit; });
    });
}

HttpRequest WebRequest::filled(const Placeholders &values, const QString &caFile) const
{
    HttpRequest request;
    request.method = method.toLatin1();
    request.url = fill(url, values, TextKind::Url);
    request.caFile = caFile.toLocal8Bit();
    for (const auto &[name, value] : headers)
        request.headers.emplace_back(name.toLatin1(), fill(value, values, TextKind::Header));
    if (!body)
        return request;
    const TextKind kind = bodyKind(*this);
    request.body = fill(*body, values, kind);
    if (headerOf(*this, u"Content-Type"_s) == nullptr)
        request.headers.emplace_back("Content-Type",
            kind == TextKind::Json ? "application/json" : "text/plain; charset=utf-8");
    return request;
}

bool WebRequest::usesSecret() const
{
    const QString word = u"{secret}"_s;
    return url.contains(word) || (body && body->contains(word))
        || std::any_of(headers.begin(), headers.end(),
            [&word](const auto &header) { return header.second.contains(word); });
}

QString readWebSecret(const Section &section, bool isUsed)
{
    const QString key = u"secret_file"_s;
    const QString file = section.has(key) ? SecretFile::readSource(section, key) : QString();
    if (isUsed && !section.has(key))
        section.fault(
            key, u"is missing, but {secret} is used"_s, u"give the file that holds the secret"_s);
    const QStringList places{
        u"url"_s, u"headers"_s, u"body"_s, u"start"_s, u"stop"_s, u"check"_s, u"read_back"_s};
    const bool maybeUsed = std::any_of(places.begin(), places.end(),
        [&section](const QString &place) { return section.isInDoubt(place); });
    if (!isUsed && !maybeUsed && !file.isEmpty())
        section.warn(key, u"is not used"_s,
            u"use {secret} in the request, such as headers: {Authorization: 'Bearer {secret}'}"_s);
    return file;
}

} // namespace clustd::drivers
