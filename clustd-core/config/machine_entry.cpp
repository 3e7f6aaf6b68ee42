#include "config/machine_entry.h"

#include "config/config_text.h"
#include "yaml/yaml_document.h"

#include <QRegularExpression>

#include <algorithm>

namespace clustd::config {

using namespace Qt::Literals::StringLiterals;
using yaml::YamlNode;

namespace {

const YamlNode *childOf(const YamlNode *map, QStringView key)
{
    if (map == nullptr)
        return nullptr;
    const auto found = std::find_if(map->children.begin(), map->children.end(),
        [key](const YamlNode &one) { return one.key == key; });
    return found == map->children.end() ? nullptr : &*found;
}

/// One entry, as it is written.
struct Written
{
    QString uri;
    QString id = {};
    QString role = {};
    QString priority = {};

    [[nodiscard]] static Written of(const YamlNode &node)
    {
        if (node.kind != YamlNode::Kind::Map)
            return {node.text};
        const auto text = [&node](QStringView key) {
            const YamlNode *value = childOf(&node, key);
            return value != nullptr ? value->text : QString();
        };
        return {text(u"uri"), text(u"id"), text(u"role").toLower(), text(u"priority")};
    }

    [[nodiscard]] static Written of(const MachineEntry &entry)
    {
        const bool isUsual = !entry.role || entry.role == election::MachineRole::Voter;
        return {entry.uri.toString(), entry.id, isUsual ? QString() : toText(*entry.role)};
    }

    [[nodiscard]] bool isAt(const QUrl &other) const
    {
        const QUrl own(uri);
        return own.host() == other.host() && own.port() == other.port();
    }

    [[nodiscard]] QString text() const
    {
        QString keys = u"uri: '%1'"_s.arg(uri);
        keys += id.isEmpty() ? QString() : u", id: '%1'"_s.arg(id);
        keys += role.isEmpty() ? QString() : u", role: "_s + role;
        keys += priority.isEmpty() ? QString() : u", priority: "_s + priority;
        return u'{' + keys + u'}';
    }

    friend bool operator==(const Written &, const Written &) = default;
};

/// `cluster.machines` of one text.
class List
{
public:
    explicit List(const QByteArray &yaml)
        : m_lines(QString::fromUtf8(yaml).split(u'\n'))
        , m_end(yaml.contains("\r\n") ? u"\r"_s : QString())
    {
        const yaml::YamlDocument document = yaml::parseYaml(yaml);
        const YamlNode *list = childOf(childOf(&document.root, u"cluster"), u"machines");
        if (list == nullptr || !document.faults.empty())
            return;
        m_key = list->line - 1;
        for (const YamlNode &node : list->children) {
            entries += Written::of(node);
            m_starts += node.line - 1;
        }
    }

    /// @param index of an entry, or their number for one more
    /// @param entry nothing: it is removed
    /// @return nothing where the lines are not as expected
    [[nodiscard]] std::optional<QByteArray> with(
        qsizetype index, const std::optional<Written> &entry)
    {
        if (m_key < 0 || m_key >= m_lines.size() || (!isBlock() && !unfold()))
            return std::nullopt;
        const qsizetype first = m_starts.value(index, m_starts.value(index - 1, m_key));
        const QString &line = m_lines.at(first);
        const qsizetype indent = m_starts.isEmpty() ? indentOf(line) + 2 : indentOf(line);
        qsizetype end = first + 1;
        // Comments and empty lines belong to the entry only if more of it follows.
        for (qsizetype next = end; next < m_lines.size(); ++next) {
            const QString text = m_lines.at(next).trimmed();
            if (text.isEmpty() || text.startsWith(u'#'))
                continue;
            if (indentOf(m_lines.at(next)) <= indent)
                break;
            end = next + 1;
        }
        if (index < m_starts.size())
            m_lines.remove(first, end - first);
        const qsizetype place = index < m_starts.size() ? first : end;
        if (entry)
            m_lines.insert(place, lineOf(*entry, indent));
        return m_lines.join(u'\n').toUtf8();
    }

    QList<Written> entries;

private:
    /// -1 for an empty line.
    [[nodiscard]] static qsizetype indentOf(const QString &line)
    {
        static const QRegularExpression letter(u"\\S"_s);
        return line.indexOf(letter);
    }

    [[nodiscard]] QString lineOf(const Written &entry, qsizetype indent) const
    {
        return QString(indent, u' ') + u"- "_s + entry.text() + m_end;
    }

    [[nodiscard]] bool isBlock() const
    {
        return !m_starts.isEmpty() && std::all_of(m_starts.begin(), m_starts.end(), [this](auto i) {
            return m_lines.value(i).trimmed().startsWith(u"- ");
        });
    }

    /// "machines: [a, b]" becomes a line for each.
    [[nodiscard]] bool unfold()
    {
        static const QRegularExpression form(u"^( *machines:) *\\[.*\\]( +#.*?)?\\s*$"_s);
        const QRegularExpressionMatch match = form.match(m_lines.at(m_key));
        if (!match.hasMatch())
            return false;
        m_lines[m_key] = match.captured(1) + match.captured(2) + m_end;
        for (qsizetype i = 0; i < entries.size(); ++i) {
            m_starts[i] = m_key + 1 + i;
            m_lines.insert(m_starts[i], lineOf(entries[i], indentOf(m_lines.at(m_key)) + 2));
        }
        return true;
    }

    QStringList m_lines;
    QString m_end; ///< What stands before each line feed
    qsizetype m_key = -1; ///< Lines count from 0
    QList<qsizetype> m_starts; ///< Of the entries
};

/// The entries of `cluster.prefer`, and the line of its key.
std::pair<std::vector<YamlNode>, int> preferredIn(const QByteArray &yaml)
{
    const yaml::YamlDocument document = yaml::parseYaml(yaml);
    const YamlNode *list = childOf(childOf(&document.root, u"cluster"), u"prefer");
    if (list == nullptr)
        return {};
    return {list->kind == YamlNode::Kind::Scalar ? std::vector{*list} : list->children, list->line};
}

/// A file that prefers an unknown machine is refused. Returns @p yaml itself if the list is written
/// in a way that cannot be changed line by line.
QByteArray withoutPreference(const QByteArray &yaml, const MachineEntry &entry)
{
    static const QRegularExpression oneLine(
        u"^( *prefer:) *(?:\\[.*\\]|[^\\s\\[#]+)(\\s*(?:#.*)?)$"_s);
    const auto [preferred, keyLine] = preferredIn(yaml);
    QStringList lines = QString::fromUtf8(yaml).split(u'\n');
    QStringList kept;
    for (auto one = preferred.rbegin(); one != preferred.rend(); ++one) {
        if (one->text.compare(entry.id, Qt::CaseInsensitive) != 0
            && one->text.compare(entry.uri.host(), Qt::CaseInsensitive) != 0)
            kept.prepend(one->isQuoted ? u'\'' + one->text + u'\'' : one->text);
        else if (one->line > keyLine && one->line <= lines.size())
            lines.removeAt(one->line - 1);
    }
    if (std::size_t(kept.size()) == preferred.size() || keyLine < 1 || keyLine > lines.size())
        return yaml;
    const QRegularExpressionMatch match = oneLine.match(lines.at(keyLine - 1));
    if (kept.isEmpty())
        lines.removeAt(keyLine - 1);
    else if (match.hasMatch())
        lines[keyLine - 1]
            = u"%1 [%2]%3"_s.arg(match.captured(1), kept.join(u", "_s), match.captured(2));
    const QByteArray changed = lines.join(u'\n').toUtf8();
    const bool isAsMeant = preferredIn(changed).first.size() == std::size_t(kept.size())
        && List(changed).entries == List(yaml).entries;
    return isAsMeant ? changed : yaml;
}

} // namespace

QString entryText(const MachineEntry &entry)
{
    return Written::of(entry).text();
}

Result<QByteArray> withEntry(const QByteArray &yaml, const MachineEntry &entry)
{
    const QString key = u"cluster.machines"_s;
    List list(yaml);
    QList<Written> expected = list.entries;
    qsizetype index = expected.size();
    for (qsizetype i = 0; i < expected.size(); ++i) {
        const Written &one = expected[i];
        const bool isNamed = one.id.compare(entry.id, Qt::CaseInsensitive) == 0;
        if (one.isAt(entry.uri) && !one.id.isEmpty() && !isNamed && entry.role)
            return fail(ErrorCode::Refused, key,
                u"%1 is the address of %2"_s.arg(entry.uri.toString(), one.id),
                u"use another address, or remove that machine first"_s);
        if (isNamed || (one.id.isEmpty() && one.isAt(entry.uri)))
            index = i;
    }
    std::optional<Written> fresh = entry.role ? std::optional(Written::of(entry)) : std::nullopt;
    const bool isThere = index < expected.size();
    if (isThere && fresh) {
        const Written &old = expected[index];
        if (old.isAt(entry.uri) && (old.role == u"voter" ? QString() : old.role) == fresh->role)
            return yaml;
        fresh->priority = old.priority;
    }
    if (!isThere && !fresh)
        return yaml;
    if (isThere)
        expected.removeAt(index);
    if (fresh)
        expected.insert(index, *fresh);
    const bool isUtf8 = QString::fromUtf8(yaml).toUtf8().endsWith(yaml.mid(3));
    const std::optional<QByteArray> changed = isUtf8 ? list.with(index, fresh) : std::nullopt;
    if (!changed || List(*changed).entries != expected)
        return fail(ErrorCode::Refused, key, u"is written in a way that clustd cannot change"_s,
            u"write each machine on a line of its own that begins with '- ', in UTF-8"_s);
    return fresh ? *changed : withoutPreference(*changed, entry);
}

} // namespace clustd::config
