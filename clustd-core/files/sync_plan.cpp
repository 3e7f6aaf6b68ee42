#include "files/sync_plan.h"

#include <QCryptographicHash>

#include <algorithm>

namespace clustd::files {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr qsizetype kVersionsMax = 64;
constexpr std::size_t kRememberedPathsMax = std::size_t{2} * FileScanner::kEntriesMax;
constexpr QLatin1StringView kAbsentVersion("-");
/// A history marks a mount point with an entry of this suffix, which no listed path covers.
constexpr const char *kMountPointSuffix = "/.";

QString versionOf(const FileState &state)
{
    constexpr int kVersionBytes = 12;
    if (state.kind == FileState::Kind::Absent)
        return kAbsentVersion;
    return bytesToJson(QCryptographicHash::hash(state.identity(), QCryptographicHash::Sha256)
                           .left(kVersionBytes)
                           .toBase64());
}

/// Returns how often a path has changed to @p version, or to any version if that is empty.
int timesHad(const QList<std::pair<QString, int>> &versions, const QString &version = {})
{
    int total = 0;
    for (const auto &[one, count] : versions)
        total += version.isEmpty() || one == version ? count : 0;
    return total;
}

/// A link is placed after what it may point to, and a file is deleted after what may have used it.
enum class Stage { MakeRoom, Content, Links, Deletions };

Stage stageOf(const FileChange &change, const Manifest &source)
{
    if (change.after.kind != FileState::Kind::Absent)
        return change.after.kind == FileState::Kind::Link ? Stage::Links : Stage::Content;
    QByteArray parent = change.path;
    while (!source.contains(parent) && !parent.isEmpty())
        parent.truncate(parent.lastIndexOf('/'));
    return stateIn(source, parent).kind == FileState::Kind::Directory ? Stage::Deletions
                                                                      : Stage::MakeRoom;
}

} // namespace

FileHistory::Versions FileHistory::versionsOf(const QByteArray &path) const
{
    const auto found = m_versions.find(path);
    return found != m_versions.end() ? found->second : Versions{{kAbsentVersion, 1}};
}

void FileHistory::append(const QByteArray &path, const FileState &state)
{
    Versions versions = versionsOf(path);
    const QString version = versionOf(state);
    if (versions.last().first == version)
        return;
    const int count = timesHad(versions, version) + 1;
    versions.removeIf([&version](const auto &one) { return one.first == version; });
    versions.emplace_back(version, count);
    // The first versions stay, because a new machine may have the package's original file.
    if (versions.size() > kVersionsMax)
        versions.removeAt(2);
    m_versions[path] = versions;
}

void FileHistory::record(const std::vector<ScannedTree> &trees)
{
    for (const ScannedTree &tree : trees) {
        if (!tree.entries)
            continue;
        for (const auto &[path, state] : *tree.entries) {
            append(path, state);
            if (state.isMountPoint)
                append(path + kMountPointSuffix, {FileState::Kind::Directory});
        }
        for (const auto &[path, versions] : m_versions) {
            if (!tree.entries->contains(path) && tree.listed.covers(path))
                append(path, {});
        }
    }
    if (m_versions.size() > kRememberedPathsMax)
        std::erase_if(m_versions,
            [](const auto &entry) { return entry.second.last().first == kAbsentVersion; });
}

void FileHistory::adopt(const FileHistory &source, const Manifest &present)
{
    for (const auto &[path, versions] : source.m_versions) {
        const Versions own = versionsOf(path);
        const QString &current = versions.last().first;
        if (current == versionOf(stateIn(present, path))
            && (own.last().first != current || timesHad(own) <= timesHad(versions)))
            m_versions[path] = versions;
    }
}

bool FileHistory::isAheadOf(const FileHistory &source, const QByteArray &path) const
{
    const Versions own = versionsOf(path);
    const Versions other = source.versionsOf(path);
    const auto &[current, count] = own.last();
    // A deletion is a change, and so is a return from the source's version to an older one.
    const bool mayHaveGoneBack = current == kAbsentVersion || timesHad(own, other.last().first) > 0;
    return timesHad(other, current) < (mayHaveGoneBack ? count : 1);
}

bool FileHistory::wasMountPoint(const QByteArray &path) const
{
    return m_versions.contains(path + kMountPointSuffix);
}

QJsonObject FileHistory::toJson() const
{
    QJsonObject json;
    for (const auto &[path, versions] : m_versions) {
        QStringList words;
        for (const auto &[version, count] : versions)
            words += version + u':' + QString::number(count);
        json.insert(bytesToJson(path), words.join(u' '));
    }
    return json;
}

FileHistory FileHistory::fromJson(const QJsonObject &json)
{
    FileHistory history;
    for (auto entry = json.begin(); entry != json.end(); ++entry) {
        const QStringList words = entry.value().toString().split(u' ');
        for (const QString &word : words)
            history.m_versions[entry.key().toLatin1()].emplace_back(
                word.section(u':', 0, 0), word.section(u':', 1).toInt());
    }
    return history;
}

QString FileChange::action() const
{
    if (before.kind == FileState::Kind::Absent)
        return u"create"_s;
    return after.kind == FileState::Kind::Absent ? u"delete"_s : u"replace"_s;
}

std::vector<FileChange> planChanges(
    const std::vector<config::ListedPath> &listed, const Manifest &source, const Manifest &target)
{
    std::vector<config::ListedPath> outermostFirst = listed;
    std::ranges::sort(outermostFirst, {}, &config::ListedPath::path);
    Manifest all = source;
    all.insert(target.begin(), target.end());
    std::map<Stage, std::vector<FileChange>> stages;
    for (const auto &entry : all) {
        FileChange change{
            {}, entry.first, stateIn(target, entry.first), stateIn(source, entry.first)};
        const auto tree = std::ranges::find_if(outermostFirst, [&](const config::ListedPath &one) {
            return one.covers(change.path) && hasContent(source, one.path);
        });
        const bool mustStay
            = change.before.holdsExceptions && change.after.kind == FileState::Kind::Absent;
        if (tree == outermostFirst.end() || mustStay || change.before == change.after)
            continue;
        change.root = tree->path;
        stages[stageOf(change, source)].push_back(change);
    }
    std::vector<FileChange> changes;
    for (auto &[stage, part] : stages) {
        if (stage == Stage::MakeRoom || stage == Stage::Deletions)
            std::ranges::reverse(part);
        changes.insert(changes.end(), part.begin(), part.end());
    }
    return changes;
}

Result<void> checkSideEffects(const FileChange &change, const Manifest &source,
    const Manifest &target, const std::function<bool(const QByteArray &)> &wasMountPoint)
{
    const bool isDeletion = change.after.kind == FileState::Kind::Absent;
    for (QByteArray path = change.path; path.size() >= change.root.size();
         path.truncate(path.lastIndexOf('/'))) {
        const bool isAclSent = stateIn(source, path).hasAcl;
        const bool isAclPresent = stateIn(target, path).hasAcl;
        // Without its ACL, a directory gives the rights of the ACL's mask to the owning group.
        if (path == change.path ? isAclSent || isAclPresent
                                : !isDeletion && isAclSent != isAclPresent)
            return fail(ErrorCode::Refused, shownPath(path),
                u"has an ACL or capabilities on the %1 machine, which clustd does not copy"_s.arg(
                    isAclSent ? u"sending"_s : u"receiving"_s),
                u"make it the same on both by hand, or add an exception to 'files'"_s);
        if (isDeletion && wasMountPoint(path) && !hasContent(source, path))
            return fail(ErrorCode::Refused, shownPath(path),
                u"is a mount point, and has no files on the sending machine"_s,
                u"mount its disk there, or delete the files by hand if they are obsolete"_s);
    }
    return {};
}

} // namespace clustd::files
