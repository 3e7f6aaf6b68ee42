#include "config/machine_entry.h"

#include "config/config_text.h"
#include "util/find_by.h"
#include "yaml/yaml_document.h"

#include <QRegularExpression>

#include <algorithm>

namespace clustd::config {

using namespace Qt::Literals::StringLiterals;
using yaml::YamlNode;

namespace {

const YamlNode *findYamlChild(const YamlNode *map, QStringView key)
{
    if (map == nullptr)
        return nullptr;
    return findBy(map->children, &YamlNode::key, key);
}

/// The fields of one entry of `cluster.machines`, as they are written in the file.
struct MachineEntryFields
{
    QString uri;
    QString id = {};
    QString role = {};
    QString priority = {};

    [[nodiscard]] static MachineEntryFields from(const YamlNode &node)
    {
        if (node.kind != YamlNode::Kind::Map)
            return {node.text};
        const auto text = [&node](QStringView key) {
            const YamlNode *value = findYamlChild(&node, key);
            return value != nullptr ? value->text : QString();
        };
        return {text(u"uri"), text(u"id"), text(u"role").toLower(), text(u"priority")};
    }

    [[nodiscard]] static MachineEntryFields from(const MachineEntry &entry)
    {
        const bool hasDefaultRole = !entry.role || entry.role == election::MachineRole::Voter;
        return {entry.uri.toString(), entry.id, hasDefaultRole ? QString() : toText(*entry.role)};
    }

    [[nodiscard]] bool hasAddress(const QUrl &other) const
    {
        const QUrl entryUrl(uri);
        return entryUrl.host() == other.host() && entryUrl.port() == other.port();
    }

    [[nodiscard]] QString toYaml() const
    {
        QString keys = u"uri: '%1'"_s.arg(uri);
        keys += id.isEmpty() ? QString() : u", id: '%1'"_s.arg(id);
        keys += role.isEmpty() ? QString() : u", role: "_s + role;
        keys += priority.isEmpty() ? QString() : u", priority: "_s + priority;
        return u'{' + keys + u'}';
    }

    friend bool operator==(const MachineEntryFields &, const MachineEntryFields &) = default;
};

/// Edits the list `cluster.machines` in the text of a configuration file, line by line.
class MachineListEditor
{
public:
    explicit MachineListEditor(const QByteArray &yaml)
        : m_lines(QString::fromUtf8(yaml).split(u'\n'))
        , m_carriageReturnIfCrlf(yaml.contains("\r\n") ? u"\r"_s : QString())
    {
        const yaml::YamlDocument document = yaml::parseYaml(yaml);
        const YamlNode *list
            = findYamlChild(findYamlChild(&document.root, u"cluster"), u"machines");
        if (list == nullptr || !document.faults.empty())
            return;
        m_machinesKeyLineIndex = list->line - 1;
        for (const YamlNode &node : list->children) {
            entries += MachineEntryFields::from(node);
            m_entryStartLineIndexes += node.line - 1;
        }
    }

    /// Returns the text of the file with one entry replaced, appended or removed.
    /// @param index the position of the entry in the list. To append, pass the size of the list.
    /// @param entry the new entry, or nothing to remove the existing one
    /// @return nothing if the layout of the list is not supported
    [[nodiscard]] std::optional<QByteArray> replaceOrRemoveEntry(
        qsizetype index, const std::optional<MachineEntryFields> &entry)
    {
        if (m_machinesKeyLineIndex < 0 || m_machinesKeyLineIndex >= m_lines.size()
            || (!isBlockStyle() && !convertToBlockStyle()))
            return std::nullopt;
        const qsizetype first = m_entryStartLineIndexes.value(
            index, m_entryStartLineIndexes.value(index - 1, m_machinesKeyLineIndex));
        const QString &line = m_lines.at(first);
        const qsizetype indent
            = m_entryStartLineIndexes.isEmpty() ? indentWidth(line) + 2 : indentWidth(line);
        qsizetype end = first + 1;
        // Comments and empty lines belong to the entry only if more lines of the entry follow.
        for (qsizetype next = end; next < m_lines.size(); ++next) {
            const QString text = m_lines.at(next).trimmed();
            if (text.isEmpty() || text.startsWith(u'#'))
                continue;
            if (indentWidth(m_lines.at(next)) <= indent)
                break;
            end = next + 1;
        }
        if (index < m_entryStartLineIndexes.size())
            m_lines.remove(first, end - first);
        const qsizetype insertIndex = index < m_entryStartLineIndexes.size() ? first : end;
        if (entry)
            m_lines.insert(insertIndex, formatEntryLine(*entry, indent));
        return m_lines.join(u'\n').toUtf8();
    }

    QList<MachineEntryFields> entries;

private:
    /// The number of leading blanks, or -1 for an empty line.
    [[nodiscard]] static qsizetype indentWidth(const QString &line)
    {
        static const QRegularExpression letter(u"\\S"_s);
        return line.indexOf(letter);
    }

    [[nodiscard]] QString formatEntryLine(const MachineEntryFields &entry, qsizetype indent) const
    {
        return QString(indent, u' ') + u"- "_s + entry.toYaml() + m_carriageReturnIfCrlf;
    }

    [[nodiscard]] bool isBlockStyle() const
    {
        return !m_entryStartLineIndexes.isEmpty()
            && std::all_of(m_entryStartLineIndexes.begin(), m_entryStartLineIndexes.end(),
                [this](auto i) { return m_lines.value(i).trimmed().startsWith(u"- "); });
    }

    /// Rewrites "machines: [a, b]" with one line per entry. Returns false for any other layout.
    [[nodiscard]] bool convertToBlockStyle()
    {
        static const QRegularExpression form(u"^( *machines:) *\\[.*\\]( +#.*?)?\\s*$"_s);
        const QRegularExpressionMatch match = form.match(m_lines.at(m_machinesKeyLineIndex));
        if (!match.hasMatch())
            return false;
        m_lines[m_machinesKeyLineIndex]
            = match.captured(1) + match.captured(2) + m_carriageReturnIfCrlf;
        for (qsizetype i = 0; i < entries.size(); ++i) {
            m_entryStartLineIndexes[i] = m_machinesKeyLineIndex + 1 + i;
            m_lines.insert(m_entryStartLineIndexes[i],
                formatEntryLine(entries[i], indentWidth(m_lines.at(m_machinesKeyLineIndex)) + 2));
        }
        return true;
    }

    QStringList m_lines;
    QString m_carriageReturnIfCrlf; ///< "\r" if the file has CRLF line endings, otherwise empty.
    /// The zero-based line of the key `machines`, or -1 if there is none.
    qsizetype m_machinesKeyLineIndex = -1;
    QList<qsizetype> m_entryStartLineIndexes; ///< The zero-based first line of each entry.
};

/// Returns the entries of `cluster.prefer` in the YAML text, and the line number of the key
/// `prefer`.
std::pair<std::vector<YamlNode>, int> findPreferList(const QByteArray &yaml)
{
    const yaml::YamlDocument document = yaml::parseYaml(yaml);
    const YamlNode *list = findYamlChild(findYamlChild(&document.root, u"cluster"), u"prefer");
    if (list == nullptr)
        return {};
    return {list->kind == YamlNode::Kind::Scalar ? std::vector{*list} : list->children, list->line};
}

/// Removes the machine of @p entry from `cluster.prefer`, because a file that prefers an unknown
/// machine is invalid. Returns @p yaml unchanged if the list cannot be edited line by line.
QByteArray removeFromPreferList(const QByteArray &yaml, const MachineEntry &entry)
{
    static const QRegularExpression oneLine(
        u"^( *prefer:) *(?:\\[.*\\]|[^\\s\\[#]+)(\\s*(?:#.*)?)$"_s);
    const auto [preferred, keyLine] = findPreferList(yaml);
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
    const bool isEditCorrect = findPreferList(changed).first.size() == std::size_t(kept.size())
        && MachineListEditor(changed).entries == MachineListEditor(yaml).entries;
    return isEditCorrect ? changed : yaml;
}

} // namespace

QString formatMachineEntry(const MachineEntry &entry)
{
    return MachineEntryFields::from(entry).toYaml();
}

Result<QByteArray> withEntry(const QByteArray &yaml, const MachineEntry &entry)
{
    const QString key = u"cluster.machines"_s;
    MachineListEditor list(yaml);
    QList<MachineEntryFields> expected = list.entries;
    qsizetype index = expected.size();
    for (qsizetype i = 0; i < expected.size(); ++i) {
        const MachineEntryFields &one = expected[i];
        const bool hasSameId = one.id.compare(entry.id, Qt::CaseInsensitive) == 0;
        if (one.hasAddress(entry.uri) && !one.id.isEmpty() && !hasSameId && entry.role)
            return fail(ErrorCode::Refused, key,
                u"%1 is the address of %2"_s.arg(entry.uri.toString(), one.id),
                u"use another address, or remove that machine first"_s);
        if (hasSameId || (one.id.isEmpty() && one.hasAddress(entry.uri)))
            index = i;
    }
    std::optional<MachineEntryFields> newEntry
        = entry.role ? std::optional(MachineEntryFields::from(entry)) : std::nullopt;
    const bool isListed = index < expected.size();
    if (isListed && newEntry) {
        const MachineEntryFields &old = expected[index];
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
        = isUtf8 ? list.replaceOrRemoveEntry(index, newEntry) : std::nullopt;
    if (!changed || MachineListEditor(*changed).entries != expected)
        return fail(ErrorCode::Refused, key, u"has a layout that clustd cannot edit"_s,
            u"write each machine on a line of its own that begins with '- ', in UTF-8"_s);
    return newEntry ? *changed : removeFromPreferList(*changed, entry);
}

election::MachineRole listedRoleOf(const QByteArray &yaml, const QString &id)
{
    using election::MachineRole;
    const MachineListEditor list(yaml);
    for (const MachineEntryFields &one : list.entries) {
        for (const MachineRole role : {MachineRole::Witness, MachineRole::Standby}) {
            if (one.id.compare(id, Qt::CaseInsensitive) == 0 && one.role == toText(role))
                return role;
        }
    }
    return MachineRole::Voter;
}

} // namespace clustd::config
