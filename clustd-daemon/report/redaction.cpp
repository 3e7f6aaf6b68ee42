#include "report/redaction.h"

#include "drivers/contract/secret_file.h"
#include "util/escaped_text.h"

#include <QDir>
#include <QRegularExpression>
#include <QUrl>

#include <algorithm>
#include <array>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;
using yaml::YamlNode;

namespace {

const QString kHidden = u"***"_s;
constexpr qsizetype kShortest = 4;
/// Of a word in a file of secrets or in a URL: shorter ones are names and punctuation.
constexpr qsizetype kShortestAmongOthers = 12;

QRegularExpression anyCase(const QString &pattern)
{
    return QRegularExpression(pattern, QRegularExpression::CaseInsensitiveOption);
}

/// Names that say what the value is.
const QString kSecretNames = u"secret|pass|pwd|token|credential|private|api[-_]?key|auth"_s;

bool isSecretKey(const QString &key)
{
    static const QRegularExpression form = anyCase(kSecretNames);
    return !key.endsWith(u"_file") && form.match(key).hasMatch();
}

/// What stands before a secret in a command, a URL or a header, and the secret itself.
const std::array<QRegularExpression, 9> &telltales()
{
    static const QString word = uR"(('[^'\n]+'|"[^"\n]+"|[^\s'";]+))"_s;
    static const std::array forms{anyCase(u"(://(?:[^/\\s:@]*:)?)([^/\\s@]+)(?=@)"_s),
        anyCase(u"(https?://[^\\s?\"']*\\?)([^\\s\"']+)"_s),
        // A number is none: "token=8" is a fencing token.
        anyCase(u"([\\w-]*(?:%1)[\\w-]*=)((?![0-9]+\\b)[^\\s,;]+)"_s.arg(kSecretNames)),
        anyCase(u"(--[\\w-]*(?:%1)[\\w-]*(?<!-file)\\s+)([^\\s-]\\S*)"_s.arg(kSecretNames)),
        anyCase(u"(\\s(?:-u|--user)\\s+[^\\s:]+:)(\\S+)"_s), // curl(1)
        // These clients take a password after a short option.
        QRegularExpression(
            uR"(((?:mysql|mariadb)[^;|&\n]*?\s-p|(?:redis|valkey)-cli[^;|&\n]*?\s-a +))"_s + word),
        QRegularExpression(uR"((sshpass +-p *|(?:mosquitto_|ipmitool)[^;|&\n]*?\s-P *))"_s + word),
        // So may any script. A port, a path, a variable or another option is not a password.
        QRegularExpression(uR"((\s-p|\s-a +)(?![0-9:]+(?!\S)|['"]?[-/$]))"_s + word),
        anyCase(u"(\\b(?:Bearer|Basic) +)([\\w.~+/=-]{6,})"_s)};
    return forms;
}

/// Keys whose values are anybody's.
bool isPrivate(const QString &key)
{
    return key == u"env" || key == u"headers" || key == u"body";
}

/// A secret at a key that was misspelt.
bool looksRandom(const QString &value)
{
    static const QRegularExpression form(
        u"^(?=.*[0-9])(?=.*[a-z])(?=.*[A-Z])[A-Za-z0-9+/=_-]{20,}$"_s);
    return form.match(value).hasMatch();
}

QString numbered(int line, QString text)
{
    while (text.endsWith(u' '))
        text.chop(1);
    return QString::number(line).rightJustified(5) + u"  "_s + text + u'\n';
}

} // namespace

void Redaction::add(const QString &secret)
{
    for (const QString &line : secret.split(u'\n')) {
        const QString word = line.trimmed();
        if (word.size() < kShortest)
            continue;
        QString inJson = word;
        inJson.replace(u'\\', u"\\\\"_s).replace(u'"', u"\\\""_s);
        m_secrets << word << visible(word) << inJson
                  << QString::fromLatin1(QUrl::toPercentEncoding(word));
    }
    m_secrets.removeDuplicates();
    std::stable_sort(m_secrets.begin(), m_secrets.end(),
        [](const QString &a, const QString &b) { return a.size() > b.size(); });
}

QString Redaction::apply(QString text) const
{
    for (const QString &secret : m_secrets)
        text.replace(secret, kHidden);
    // The log and the journal cut long texts, possibly in the middle of a secret.
    static const QRegularExpression cutMark(u"…|\\.{3}"_s);
    for (qsizetype cut = text.indexOf(cutMark); cut >= 0; cut = text.indexOf(cutMark, cut + 1)) {
        for (const QString &secret : m_secrets) {
            qsizetype size = std::min(cut, secret.size());
            while (size >= kShortest && !secret.startsWith(QStringView(text).mid(cut - size, size)))
                --size;
            if (size >= kShortest)
                text.replace(cut - size, size, QString(size, u'*'));
        }
    }
    for (const QRegularExpression &telltale : telltales())
        text.replace(telltale, u"\\1***"_s);
    return text;
}

void Redaction::learnFile(const QString &source)
{
    const bool isPath = !source.startsWith(u"credential:");
    const drivers::SecretFile file(isPath ? QDir(m_folder).absoluteFilePath(source) : source);
    const Result<QByteArray> bytes = file.contents();
    if (!bytes)
        return;
    const QString text = QString::fromUtf8(*bytes);
    add(text);
    static const QRegularExpression between(u"[\\s\"';{}]+"_s);
    for (const QString &word : text.split(between)) {
        if (word.size() >= kShortestAmongOthers)
            add(word);
    }
}

void Redaction::learn(const QString &key, const QString &value)
{
    if (key.endsWith(u"_file") && key != u"ca_file") {
        learnFile(value);
        return;
    }
    if (isSecretKey(key)) {
        add(value);
        add(value.section(u' ', -1)); // "Bearer abc"
    } else if (key == u"body" || looksRandom(value)) {
        add(value);
    }
    for (const QRegularExpression &telltale : telltales()) {
        for (const QRegularExpressionMatch &match : telltale.globalMatch(value)) {
            add(match.captured(2));
            add(match.captured(2).remove(u'\'').remove(u'"'));
            for (const QString &pair : match.captured(2).split(u'&'))
                add(pair.section(u'=', -1)); // Of a URL's query
        }
    }
    // The whole address of a chat's webhook is a secret.
    if (key == u"url") {
        for (const QString &part : {QUrl(value).path().mid(1), QUrl(value).query()}) {
            if (part.size() >= kShortestAmongOthers)
                add(part);
        }
    }
}

QString Redaction::shownValue(const YamlNode &node, const QString &key, Shown shown)
{
    learn(key, node.text);
    if (shown == Shown::Nothing)
        return kHidden;
    if (const QUrl url(node.text); key == u"url" && !url.host().isEmpty())
        return url.toString(QUrl::RemoveUserInfo | QUrl::RemovePath | QUrl::RemoveQuery
                   | QUrl::RemoveFragment)
            + u'/' + kHidden;
    return apply(visible(node.text));
}

/// Adds the lines of what stands below @p node.
void Redaction::show(const YamlNode &node, const QString &indent, Shown shown, QString &text)
{
    const bool isList = node.kind == YamlNode::Kind::List;
    if (isList) { // In a command, an option and its password are separate elements.
        QString command;
        for (const YamlNode &child : node.children)
            command += child.text.contains(u' ') ? u" '%1'"_s.arg(child.text) : u' ' + child.text;
        learn({}, command);
    }
    for (const YamlNode &child : node.children) {
        const QString key = isList ? node.key : child.key;
        const bool isHidden = shown == Shown::Nothing || isPrivate(key) || isSecretKey(key);
        const Shown below = isHidden ? Shown::Nothing : Shown::All;
        // Below the key of a secret, other keys may be a part of it.
        const bool isKeyShown = shown == Shown::All || isPrivate(node.key);
        QString line = indent + u"- "_s;
        if (!isList)
            line = indent + (isKeyShown ? apply(visible(child.key)) : kHidden) + u": "_s;
        if (child.kind == YamlNode::Kind::Scalar)
            line += shownValue(child, key, below);
        text += numbered(child.line, line);
        YamlNode inner = child;
        inner.key = key;
        show(inner, indent + u"  "_s, below, text);
    }
}

/// Of what cannot be read as YAML: where which key stands, and no value.
QString Redaction::keysAlone(const QString &yaml)
{
    static const QRegularExpression pair(
        u"([\\w-]+)[\"']?\\s*:\\s*(?:\"([^\"\\n]*)\"|'([^'\\n]*)'|([^\\s,{}\\[\\]]+))"_s);
    for (const QRegularExpressionMatch &match : pair.globalMatch(yaml))
        learn(match.captured(1), match.captured(2) + match.captured(3) + match.captured(4));
    static const QRegularExpression list(u"([\\w-]+)\\s*:\\s*\\[([^\\]]*)\\]"_s);
    static const QRegularExpression between(u"[\\s,\"']+"_s);
    for (const QRegularExpressionMatch &match : list.globalMatch(yaml)) {
        for (const QString &word : match.captured(2).split(between))
            learn(match.captured(1), word);
    }
    learn({}, yaml); // Commands of several words

    static const QRegularExpression key(u"^(\\s*(?:- +)?[A-Za-z_]{1,32}:)(.*)$"_s);
    QString text;
    int line = 0;
    for (const QString &one : yaml.split(u'\n')) {
        const QRegularExpressionMatch match = key.match(one);
        const QString rest = match.hasMatch() ? match.captured(2) : one;
        const QString hidden = rest.trimmed().isEmpty() ? QString() : u" "_s + kHidden;
        text += numbered(++line, match.captured(1) + hidden);
    }
    return text;
}

QString Redaction::configText(const QByteArray &yaml, const QString &folder)
{
    m_folder = folder;
    const yaml::YamlDocument document = yaml::parseYaml(yaml);
    if (!document.faults.empty())
        return keysAlone(QString::fromUtf8(yaml));
    QString text;
    show(document.root, {}, Shown::All, text);
    return apply(text); // A secret may stand before the key that tells it.
}

} // namespace clustd::daemon
