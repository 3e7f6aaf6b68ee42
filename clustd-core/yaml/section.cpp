#include "yaml/section.h"

#include "util/duration_text.h"

#include <QDir>

#include <algorithm>

namespace clustd::yaml {
namespace {

using namespace Qt::Literals::StringLiterals;

constexpr qsizetype kUnknownMax = 20; ///< Of one map; who has more has another kind of file

} // namespace

Section::Section(const YamlNode *node, QString path, Reading &reading)
    : m_node(node)
    , m_path(std::move(path))
    , m_reading(reading)
{
    if (node == nullptr)
        return;
    m_line = node->line;
    if (!m_path.isEmpty())
        m_reading.lines.insert(m_path, m_line);
    if (node->kind == YamlNode::Kind::Null) {
        m_node = nullptr;
        return;
    }
    if (node->kind != YamlNode::Kind::Map) {
        m_reading.findings.fault({m_line, m_path, u"is %1"_s.arg(kindText(node->kind)),
            u"write indented 'key: value' lines below this key"_s});
        m_node = nullptr;
        return;
    }
    QHash<QString, int> firstLines;
    for (const YamlNode &child : node->children) {
        const auto first = firstLines.constFind(child.key);
        if (first != firstLines.constEnd()) {
            m_reading.findings.fault({child.line, this->path(child.key),
                u"the key appears twice, first on line %1"_s.arg(*first), u"keep one of them"_s});
            continue;
        }
        firstLines.insert(child.key, child.line);
        m_reading.lines.insert(this->path(child.key), child.line);
    }
}

Section::Section(const YamlNode *node, QString path, const QStringList &known, Reading &reading)
    : Section(node, std::move(path), reading)
{
    refuseUnknown(known);
}

Section Section::ofAnyKeys(const YamlNode *node, QString path, Reading &reading)
{
    return Section(node, std::move(path), reading);
}

void Section::refuseUnknown(const QStringList &known) const
{
    if (m_node == nullptr)
        return;
    QStringList seen;
    for (const YamlNode &child : m_node->children) {
        if (known.contains(child.key) || seen.contains(child.key))
            continue;
        if (seen.size() == kUnknownMax) {
            m_reading.findings.fault({child.line, m_path, u"there are more unknown keys"_s,
                u"check that this is the right file"_s});
            return;
        }
        seen += child.key;
        // Whoever forgot the space after 'secret:' has made the secret a part of the key.
        const QString shown = child.key.section(u':', 0, 0).left(kKeyShown);
        if (shown != child.key && known.contains(shown)) {
            m_reading.findings.fault(
                {child.line, path(shown), u"there is no space after its colon"_s,
                    u"write '%1: ' before the value"_s.arg(shown), path(shown)});
            continue;
        }
        const auto home = m_reading.homes.constFind(child.key);
        const bool isElsewhere = home != m_reading.homes.constEnd();
        const QString nearest = nearestWord(child.key, known);
        QString remedy = u"known keys: "_s + known.join(u", "_s);
        QString meant;
        if (isElsewhere && !home->isEmpty() && !m_path.startsWith(*home)) {
            remedy = u"this key belongs under '%1:'"_s.arg(*home);
            meant = *home + u'.' + child.key;
        } else if (isElsewhere && home->isEmpty() && !m_path.isEmpty()) {
            remedy = u"this key belongs at the top level, without indentation"_s;
            meant = child.key;
        } else if (!nearest.isEmpty()) {
            remedy = u"did you mean '%1'?"_s.arg(nearest);
            meant = path(nearest);
        }
        m_reading.findings.fault({child.line, path(shown), u"unknown key"_s, remedy, meant});
    }
}

const YamlNode *Section::find(const QString &key) const
{
    if (m_node == nullptr)
        return nullptr;
    for (const YamlNode &child : m_node->children) {
        if (child.key == key)
            return &child;
    }
    return nullptr;
}

QStringList Section::keys() const
{
    QStringList keys;
    if (m_node != nullptr) {
        for (const YamlNode &child : m_node->children) {
            if (!keys.contains(child.key))
                keys += child.key;
        }
    }
    return keys;
}

QString Section::path(const QString &key) const
{
    return m_path.isEmpty() ? key : m_path + u'.' + key;
}

int Section::line(const QString &key) const
{
    const YamlNode *node = find(key);
    return node == nullptr ? m_line : node->line;
}

void Section::fault(const QString &key, const QString &what, const QString &remedy) const
{
    m_reading.findings.fault({line(key), path(key), what, remedy});
}

void Section::warn(const QString &key, const QString &what, const QString &remedy) const
{
    // Several requests of a webhook can share one key.
    const auto isSame
        = [&](const Finding &one) { return one.key == path(key) && one.what == what; };
    if (std::ranges::none_of(m_reading.findings.warnings, isSame))
        m_reading.findings.warn({line(key), path(key), what, remedy});
}

bool Section::isInDoubt(const QString &key) const
{
    return m_reading.findings.isInDoubt(path(key));
}

bool Section::isKeyword(const QString &key, const QString &keyword) const
{
    const YamlNode *node = find(key);
    if (node == nullptr || node->text.compare(keyword, Qt::CaseInsensitive) != 0)
        return false;
    m_reading.keywords[path(key)] = keyword;
    return true;
}

void Section::refuseChoice(const QString &key, const QString &word, const QStringList &words) const
{
    const QString meant = nearestWord(word, words);
    fault(key, quoted(word) + u" is not a valid value"_s,
        u"use "_s + words.join(u", "_s)
            + (meant.isEmpty() ? QString() : u" (did you mean '%1'?)"_s.arg(meant)));
}

const YamlNode *Section::scalar(const QString &key) const
{
    const YamlNode *node = find(key);
    if (node == nullptr)
        return nullptr;
    if (node->kind == YamlNode::Kind::Null
        || (node->kind == YamlNode::Kind::Scalar && node->text.isEmpty())) {
        fault(key, u"has no value"_s, u"add a value or remove the key"_s);
        return nullptr;
    }
    if (node->kind != YamlNode::Kind::Scalar) {
        fault(key, u"is %1"_s.arg(kindText(node->kind)), u"give it a single value"_s);
        return nullptr;
    }
    return node;
}

std::optional<QString> Section::text(const QString &key) const
{
    const YamlNode *node = scalar(key);
    return node == nullptr ? std::nullopt : std::optional(node->text);
}

std::optional<QString> Section::name(const QString &key) const
{
    std::optional<QString> word = text(key);
    if (!word || isName(*word))
        return word;
    fault(key,
        word->size() > 64 ? quoted(*word) + u" is longer than 64 characters"_s
                          : quoted(*word) + u" has characters other than A-Z a-z 0-9 . _ -"_s,
        u"use 1 to 64 characters from A-Z a-z 0-9 . _ -"_s);
    return std::nullopt;
}

std::optional<std::int64_t> Section::integer(
    const QString &key, std::int64_t min, std::int64_t max) const
{
    const std::optional<QString> word = text(key);
    if (!word)
        return std::nullopt;
    bool isNumber = false;
    const qint64 number = word->toLongLong(&isNumber);
    if (isNumber && number >= min && number <= max)
        return number;
    fault(key,
        quoted(*word)
            + (isNumber ? u" is outside %1 ... %2"_s.arg(min).arg(max)
                        : u" is not a whole number"_s),
        u"use %1 ... %2"_s.arg(min).arg(max));
    return std::nullopt;
}

std::optional<Duration> Section::duration(const QString &key, const Unitless &unitless) const
{
    const std::optional<QString> word = text(key);
    if (!word)
        return std::nullopt;
    const Result<Duration> span = parseDuration(*word);
    if (!span) {
        fault(key, span.error().what, span.error().remedy);
        return std::nullopt;
    }
    if (*span <= Duration::zero()) {
        fault(key, quoted(*word) + u" is not a positive time"_s,
            u"use a positive time, such as 30s"_s);
        return std::nullopt;
    }
    const Meaning meaning = meaningOf(*word, *span, unitless);
    const QString what = u"%1 without a unit means %2"_s.arg(quoted(*word), durationText(*span));
    const QString number = word->trimmed();
    if (meaning == Meaning::Impossible) {
        fault(key, what, u"write %1s for seconds"_s.arg(number));
        return std::nullopt;
    }
    if (meaning == Meaning::Doubtful)
        warn(key, what, u"write %1s for seconds, or %1ms"_s.arg(number));
    return *span;
}

std::optional<QString> Section::textOrNone(const QString &key) const
{
    const std::optional<QString> word = text(key);
    return word && meansNone(*word) ? QString() : word;
}

std::optional<QString> Section::filePath(const QString &key) const
{
    const std::optional<QString> word = textOrNone(key);
    if (!word || word->isEmpty())
        return word;
    return QDir::cleanPath(QDir(m_reading.directory).absoluteFilePath(*word));
}

std::optional<QString> Section::renewedFile(const QString &key, RenewedFile::Holds holds) const
{
    std::optional<QString> path = filePath(key);
    if (path && !path->isEmpty())
        m_reading.renewed.append({this->path(key), *path, holds});
    return path;
}

std::optional<QString> Section::neededPath(const QString &key, const QString &remedy) const
{
    const std::optional<QString> path = filePath(key);
    if (!path || !path->isEmpty())
        return path;
    fault(key, u"is required"_s, remedy);
    return std::nullopt;
}

std::vector<YamlNode> Section::list(const QString &key) const
{
    const YamlNode *node = find(key);
    if (node == nullptr || node->kind == YamlNode::Kind::Null)
        return {};
    if (node->kind != YamlNode::Kind::List) {
        fault(key, u"is %1"_s.arg(kindText(node->kind)),
            u"write a list: [a, b], or one '- item' per line"_s);
        return {};
    }
    return node->children;
}

Section subsection(
    const Section &above, const QString &key, const QStringList &known, Reading &reading)
{
    return Section(above.find(key), above.path(key), known, reading);
}

std::optional<QString> elementText(
    const YamlNode &element, const QString &path, const QString &wanted, Reading &reading)
{
    reading.lines.insert(path, element.line);
    if (element.kind == YamlNode::Kind::Scalar && !element.text.isEmpty())
        return element.text;
    const bool isEmpty
        = element.kind == YamlNode::Kind::Scalar || element.kind == YamlNode::Kind::Null;
    reading.findings.fault({element.line, path,
        isEmpty ? u"is empty"_s : u"is %1"_s.arg(kindText(element.kind)), u"write "_s + wanted});
    return std::nullopt;
}

} // namespace clustd::yaml
