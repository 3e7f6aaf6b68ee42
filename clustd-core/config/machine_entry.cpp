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

/// The fields of one entry of `cluster.machines`, as they are written in the file.
struct EntryFields
{
    QString uri;
    QString id = {};
    QString role = {};
    QString priority = {};

    [[nodiscard]] static EntryFields of(const YamlNode &node)
    {
        if (node.kind != YamlNode::Kind::Map)
            return {node.text};
        const auto text = [&node](QStringView key) {
            const YamlNode *value = childOf(&node, key);
            return value != nullptr ? value->text : QString();
        };
        return {text(u"uri"), text(u"id"), text(u"role").toLower(), text(u"priority")};
    }

    [[nodiscard]] static EntryFields of(const MachineEntry &entry)
    {
        const bool hasDefaultRole = !entry.role || entry.role == election::MachineRole::Voter;
        return {entry.uri.toString(), entry.id, hasDefaultRole ? QString() : toText(*entry.role)};
    }

    [[nodiscard]] bool hasAddress(const QUrl &other) const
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

    friend bool operator==(const EntryFields &, const EntryFields &) = default;
};

/// Edits the list `cluster.machines` in the text of a configuration file, line by line.
class MachineListEditor
{
public:
    explicit MachineListEditor(const QByteArray &yaml)
        : m_lines(QString::fromUtf8(yaml).split(u'\n'))
        , m_carriageReturn(yaml.contains("\r\n") ? u"\r"_s : QString())
    {
        const yaml::YamlDocument document = yaml::parseYaml(yaml);
        const YamlNode *list = childOf(childOf(&document.root, u"cluster"), u"machines");
        if (list == nullptr || !document.faults.empty())
            return;
        m_keyLine = list->line - 1;
        for (const YamlNode &node : list->children) {
            entries += EntryFields::of(node);
            m_entryLines += node.line - 1;
        }
    }

    /// Returns the text of the file with one entry replaced, appended or removed.
    /// @param index the entry to change, or the number of entries to append one
    /// @param entry the new entry, or nothing to remove the existing one
    /// @return nothing if the layout of the list is not supported
    [[nodiscard]] std::optional<QByteArray> withEntryAt(
        qsizetype index, const std::optional<EntryFields> &entry)
    {
        if (m_keyLine < 0 || m_keyLine >= m_lines.size()
            || (!isBlockStyle() && !convertToBlockStyle()))
            return std::nullopt;
        const qsizetype first = m_entryLines.value(index, m_entryLines.value(index - 1, m_keyLine));
        const QString &line = m_lines.at(first);
        const qsizetype indent = m_entryLines.isEmpty() ? indentOf(line) + 2 : indentOf(line);
        qsizetype end = first + 1;
        // Comments and empty lines belong to the entry only if more lines of the entry follow.
        for (qsizetype next = end; next < m_lines.size(); ++next) {
            const QString text = m_lines.at(next).trimmed();
            if (text.isEmpty() || text.startsWith(u'#'))
                continue;
            if (indentOf(m_lines.at(next)) <= indent)
                break;
            end = next + 1;
        }
        if (index < m_entryLines.size())
            m_lines.remove(first, end - first);
        const qsizetype place = index < m_entryLines.size() ? first : end;
        if (entry)
            m_lines.insert(place, lineOf(*entry, indent));
        return m_lines.join(u'\n').toUtf8();
    }

    QList<EntryFields> entries;

private:
    /// The number of leading blanks, or -1 for an empty line.
    [[nodiscard]] static qsizetype indentOf(const QString &line)
    {
        static const QRegularExpression letter(u"\\S"_s);
        return line.indexOf(letter);
    }

    [[nodiscard]] QString lineOf(const EntryFields &entry, qsizetype indent) const
    {
        return QString(indent, u' ') + u"- "_s + entry.text() + m_carriageReturn;
    }

    [[nodiscard]] bool isBlockStyle() const
    {
        return !m_entryLines.isEmpty()
            && std::all_of(m_entryLines.begin(), m_entryLines.end(),
                [this](auto i) { return m_lines.value(i).trimmed().startsWith(u"- "); });
    }

    /// Rewrites "machines: [a, b]" with one line per entry. Returns false for any other layout.
    [[nodiscard]] bool convertToBlockStyle()
    {
        static const QRegularExpression form(u"^( *machines:) *\\[.*\\]( +#.*?)?\\s*$"_s);
        const QRegularExpressionMatch match = form.match(m_lines.at(m_keyLine));
        if (!match.hasMatch())
            return false;
        m_lines[m_keyLine] = match.captured(1) + match.captured(2) + m_carriageReturn;
        for (qsizetype i = 0; i < entries.size(); ++i) {
            m_entryLines[i] = m_keyLine + 1 + i;
            m_lines.insert(
                m_entryLines[i], lineOf(entries[i], indentOf(m_lines.at(m_keyLine)) + 2));
        }
        return true;
    }

    QStringList m_lines;
    QString m_carriageReturn; ///< "\r" if the file has CRLF line endings, otherwise empty.
    /// The zero-based line of the key `machines`, or -1 if there is none.
    qsizetype m_keyLine = -1;
    QList<qsizetype> m_entryLines; ///< The zero-based first line of each entry.
};

/// Returns the entries of `cluster.prefer` in the YAML text, and the line number of the key
/// `prefer`.
std::pair<std::vector<YamlNode>, int> preferredIn(const QByteArray &yaml)
{
    const yaml::YamlDocument document = yaml::parseYaml(yaml);
    const YamlNode *list = childOf(childOf(&document.root, u"cluster"), u"prefer");
    if (list == nullptr)
        return {};
    return {list->kind == YamlNode::Kind::Scalar ? std::vector{*list} : list->children, list->line};
}

/// Removes the machine of @p entry from `cluster.prefer`, because a file that prefers an unknown
/// machine is invalid. Returns @p yaml unchanged if the list cannot be edited line by line.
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
    const bool isEditCorrect = preferredIn(changed).first.size() == std::size_t(kept.size())
        && MachineListEditor(changed).entries == MachineListEditor(yaml).entries;
    return isEditCorrect ? changed : yaml;
}

} // namespace

QString entryText(const MachineEntry &entry)
{
    return EntryFields::of(entry).text();
}

Result<QByteArray> withEntry(const QByteArray &yaml, const MachineEntry &entry)
{
    const QString key = u"cluster.machines"_s;
    MachineListEditor list(yaml);
    QList<EntryFields> expected = list.entries;
    qsizetype index = expected.size();
    for (qsizetype i = 0; i < expected.size(); ++i) {
        const EntryFields &one = expected[i];
        const bool hasSameId = one.id.compare(entry.id, Qt::CaseInsensitive) == 0;
        if (one.hasAddress(entry.uri) && !one.id.isEmpty() && !hasSameId && entry.role)
            return fail(ErrorCode::Refused, key,
                u"%1 is the address of %2"_s.arg(entry.uri.toString(), one.id),
                u"use another address, or remove that machine first"_s);
        if (hasSameId || (one.id.isEmpty() && one.hasAddress(entry.uri)))
            index = i;
    }
    std::optional<EntryFields> newEntry
        = entry.role ? std::optional(EntryFields::of(entry)) : std::nullopt;
    const bool isListed = index < expected.size();
    if (isListed && newEntry) {
        const EntryFields &old = expected[index];
        if (old.hasAddress(entry.uri)
            && (old.role == u"voter" ? QString() : old.role) == newEntry->role)
            return yaml;
        newEntry->priority = old.priority;
    }
    if (!isListed && !newEntry)
        return yaml;
    if (isListed)
        expected.removeAt(index);
    if (newEntry)
        expected.insert(index, *newEntry);
    const bool isUtf8 = QString::fromUtf8(yaml).toUtf8().endsWith(yaml.mid(3));
    const std::optional<QByteArray> changed
        = isUtf8 ? list.withEntryAt(index, newEntry) : std::nullopt;
    if (!changed || MachineListEditor(*changed).entries != expected)
        return fail(ErrorCode::Refused, key, u"is written in a way that clustd cannot change"_s,
            u"write each machine on a line of its own that begins with '- ', in UTF-8"_s);
    return newEntry ? *changed : withoutPreference(*changed, entry);
}

} // namespace clustd::config
