#include "util/trusted_path.h"

#include "util/shell_word.h"

#include <array>
#include <cstdio>
#include <cstring>
#include <limits.h>
#include <vector>

#include <errno.h>
#include <fcntl.h>
#include <pwd.h>
#include <sys/stat.h>

namespace clustd {
namespace {

constexpr gid_t kNoGroup = 65534; ///< "nogroup": whoever has no other one is in it
constexpr int kLinksMax = 40; ///< As the kernel has it, path_resolution(7)
constexpr int kPassThrough = O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC;

using Kind = PathFault::Kind;
using Missing = TrustedFolder::Missing;

PathFault systemFault(std::string path, int error)
{
    return {.kind = Kind::System, .path = std::move(path), .error = error};
}

PathFault faultOf(Kind kind, std::string path, const struct stat &info)
{
    return {
        .kind = kind, .path = std::move(path), .owner = info.st_uid, .mode = info.st_mode & 07777U};
}

bool isOwnerTrusted(const struct stat &info)
{
    return info.st_uid == 0 || info.st_uid == geteuid();
}

/// Under the umask 002 that goes with a group for each user, what a person makes is writable by a
/// group in which nobody else is (pam_umask(8), usergroups). Root has no such group.
bool isGroupPrivate(const struct stat &info)
{
    return info.st_uid != 0 && info.st_gid == info.st_uid && info.st_gid != kNoGroup;
}

bool isWritableByOthers(const struct stat &info)
{
    return (info.st_mode & (isGroupPrivate(info) ? S_IWOTH : S_IWGRP | S_IWOTH)) != 0;
}

/// Walks a path from the root folder, as the head of the header says.
class Walk
{
public:
    enum class Wanted { File, Folder };

    Walk(const std::string &path, Wanted wanted)
        : m_isForFile(wanted == Wanted::File)
    {
        push(path);
    }

    using Step = std::expected<void, PathFault>;

    /// To the folder that the path names, or that holds the file which it names.
    [[nodiscard]] Step run(Missing missing)
    {
        Step step = begin();
        while (step && !m_ahead.empty()) {
            const std::string name = std::move(m_ahead.back());
            m_ahead.pop_back();
            if (name == "..") {
                step = goUp();
            } else if (m_isForFile && m_ahead.empty() && !isLink(name)) {
                m_name = name;
                return {};
            } else {
                step = goTo(name, missing);
            }
        }
        return step;
    }

    [[nodiscard]] const Descriptor &folder() const { return m_folder; }
    /// Of the file; "." where the path names a folder instead.
    [[nodiscard]] const std::string &name() const { return m_name; }
    [[nodiscard]] std::string at(const std::string &name) const { return m_at + '/' + name; }
    [[nodiscard]] std::string at() const { return folderText(m_at); }

private:
    [[nodiscard]] static std::string folderText(const std::string &path)
    {
        return path.empty() ? "/" : path;
    }

    void push(const std::string &path)
    {
        std::size_t end = path.size();
        while (end > 0) {
            const std::size_t slash = path.rfind('/', end - 1);
            const std::size_t begin = slash == std::string::npos ? 0 : slash + 1;
            if (begin < end && path.compare(begin, end - begin, ".") != 0)
                m_ahead.push_back(path.substr(begin, end - begin));
            end = slash == std::string::npos ? 0 : slash;
        }
    }

    [[nodiscard]] Step begin()
    {
        m_at.clear();
        return enter(Descriptor(::open("/", kPassThrough)), {});
    }

    /// @p at is its path without a final slash.
    [[nodiscard]] Step enter(Descriptor folder, std::string at)
    {
        struct stat info = {};
        if (!folder.isOpen() || fstat(folder.get(), &info) != 0)
            return std::unexpected(systemFault(folderText(at), errno));
        const bool isSafe = !isWritableByOthers(info) || (info.st_mode & S_ISVTX) != 0;
        if (!isOwnerTrusted(info) || !isSafe) {
            PathFault fault = faultOf(isSafe ? Kind::Owner : Kind::Writable, folderText(at), info);
            fault.isOnTheWay = m_isForFile || !m_ahead.empty();
            return std::unexpected(std::move(fault));
        }
        m_folder = std::move(folder);
        m_at = std::move(at);
        return {};
    }

    [[nodiscard]] Step follow(const std::string &link, const struct stat &info)
    {
        if (!isOwnerTrusted(info))
            return std::unexpected(faultOf(Kind::Owner, at(link), info));
        std::array<char, PATH_MAX> target{};
        const ssize_t size = readlinkat(m_folder.get(), link.c_str(), target.data(), target.size());
        if (size <= 0 || ++m_links > kLinksMax)
            return std::unexpected(systemFault(at(link), size < 0 ? errno : ELOOP));
        push({target.data(), static_cast<std::size_t>(size)});
        return target[0] == '/' ? begin() : Step();
    }

    /// False with errno.
    [[nodiscard]] bool make(const std::string &name, Missing missing) const
    {
        const bool withParents = missing == Missing::MadeWithParents;
        errno = ENOENT;
        if (missing == Missing::Refused || (!withParents && !m_ahead.empty()))
            return false;
        if (mkdirat(m_folder.get(), name.c_str(), withParents ? 0755 : 0700) != 0)
            return errno == EEXIST;
        if (!withParents)
            return true;
        const Descriptor folder(openat(m_folder.get(), ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
        return folder.isOpen() && fsync(folder.get()) == 0;
    }

    [[nodiscard]] Step goUp()
    {
        const std::size_t slash = m_at.rfind('/');
        const std::string above = slash == std::string::npos ? "" : m_at.substr(0, slash);
        return enter(Descriptor(openat(m_folder.get(), "..", kPassThrough)), above);
    }

    [[nodiscard]] Step goTo(const std::string &name, Missing missing)
    {
        const auto look = [&](struct stat &info) {
            return fstatat(m_folder.get(), name.c_str(), &info, AT_SYMLINK_NOFOLLOW) == 0;
        };
        struct stat info = {};
        if (!look(info) && (errno != ENOENT || !make(name, missing) || !look(info)))
            return std::unexpected(systemFault(at(name), errno));
        if (S_ISLNK(info.st_mode))
            return follow(name, info);
        if (!S_ISDIR(info.st_mode))
            return std::unexpected(faultOf(Kind::NotAFolder, at(name), info));
        return enter(Descriptor(openat(m_folder.get(), name.c_str(), kPassThrough)), at(name));
    }

    [[nodiscard]] bool isLink(const std::string &name) const
    {
        struct stat info = {};
        return fstatat(m_folder.get(), name.c_str(), &info, AT_SYMLINK_NOFOLLOW) == 0
            && S_ISLNK(info.st_mode);
    }

    std::vector<std::string> m_ahead; ///< Names still to go, the next one last
    Descriptor m_folder;
    std::string m_at; ///< The path of m_folder, without links; empty for the root folder
    std::string m_name = ".";
    bool m_isForFile;
    int m_links = 0;
};

/// Why the open @p file may not be used with @p flags.
std::expected<void, PathFault> judgeFile(const Descriptor &file, const std::string &path, int flags)
{
    struct stat info = {};
    if (fstat(file.get(), &info) != 0)
        return std::unexpected(systemFault(path, errno));
    if (!S_ISREG(info.st_mode))
        return std::unexpected(
            faultOf(S_ISDIR(info.st_mode) ? Kind::Folder : Kind::NotAFile, path, info));
    if (!isOwnerTrusted(info))
        return std::unexpected(faultOf(Kind::Owner, path, info));
    if (isWritableByOthers(info))
        return std::unexpected(faultOf(Kind::Writable, path, info));
    // What is only added to may have a second name: backups are made by links.
    const bool isReplaced = (flags & O_ACCMODE) != O_RDONLY && (flags & O_APPEND) == 0;
    if (isReplaced && info.st_nlink > 1)
        return std::unexpected(faultOf(Kind::Link, path, info));
    return {};
}

std::expected<Descriptor, PathFault> openFileIn(
    const Descriptor &folder, const char *name, const std::string &path, int flags, mode_t mode)
{
    // To open a device or a pipe may do something already. A log may go to one (/dev/null).
    struct stat info = {};
    bool isDevice = false;
    if (fstatat(folder.get(), name, &info, AT_SYMLINK_NOFOLLOW) == 0) {
        isDevice = S_ISCHR(info.st_mode) && (flags & O_APPEND) != 0;
        if (S_ISLNK(info.st_mode))
            return std::unexpected(faultOf(Kind::Link, path, info));
        if (!S_ISREG(info.st_mode) && !S_ISDIR(info.st_mode) && !isDevice)
            return std::unexpected(faultOf(Kind::NotAFile, path, info));
    }
    Descriptor file(openat(folder.get(), name, flags | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, mode));
    if (!file.isOpen())
        return std::unexpected(systemFault(path, errno));
    if (std::expected<void, PathFault> fine = judgeFile(file, path, flags); !fine && !isDevice)
        return std::unexpected(std::move(fine.error()));
    return file;
}

/// Nothing, with errno, where the working folder has no path any longer.
std::string absolute(const std::string &path)
{
    if (path.empty() || path.front() == '/')
        return path;
    std::array<char, PATH_MAX> here{};
    return getcwd(here.data(), here.size()) != nullptr ? here.data() + ('/' + path) : std::string();
}

std::string octal(mode_t mode)
{
    std::array<char, 8> text{};
    std::snprintf(text.data(), text.size(), "%04o", static_cast<unsigned>(mode));
    return text.data();
}

/// Its number where it has no name; chown(1) takes both.
std::string userName(uid_t user)
{
    passwd entry = {};
    passwd *found = nullptr;
    std::array<char, 4096> buffer{};
    const bool isNamed
        = getpwuid_r(user, &entry, buffer.data(), buffer.size(), &found) == 0 && found != nullptr;
    return isNamed ? entry.pw_name : std::to_string(user);
}

std::string userText(uid_t user)
{
    const std::string name = userName(user);
    const std::string number = std::to_string(user);
    return name == number ? "uid " + number : name + " (uid " + number + ')';
}

} // namespace

std::string PathFault::what() const
{
    const std::string whose = "belongs to " + userText(owner) + ", mode " + octal(mode);
    switch (kind) {
    case Kind::System: {
        std::array<char, 128> buffer{};
        return strerror_r(error, buffer.data(), buffer.size()); // The GNU one
    }
    case Kind::Owner:
        return whose + ", but this clustd runs as " + userText(geteuid());
    case Kind::Writable:
        return whose + ", so others can write to it";
    case Kind::Link:
        return whose + ", and is a symbolic link, which clustd does not follow for writing";
    case Kind::NotAFile:
        return "is not a file but a pipe, a socket or a device";
    case Kind::Folder:
        return "is a directory";
    case Kind::NotAFolder:
        return "is not a directory";
    }
    return {};
}

std::string PathFault::remedy() const
{
    const std::string own = userName(geteuid());
    switch (kind) {
    case Kind::System:
        return {};
    case Kind::Owner:
        if (isOnTheWay)
            return "run this as " + userText(owner) + ", or keep it in a directory owned by root";
        return "run this as " + userText(owner) + ", or, after reviewing it, chown -h " + own + ' '
            + toShellWord(path);
    case Kind::Writable:
        if ((mode & S_ISVTX) != 0)
            return "use a directory of its own, not a shared one";
        return "check that nobody has changed it, then chmod go-w " + toShellWord(path);
    case Kind::Link:
        return "remove " + path;
    case Kind::NotAFile:
    case Kind::Folder:
        return "use a file";
    case Kind::NotAFolder:
        return "use a directory";
    }
    return {};
}

std::expected<Descriptor, PathFault> openTrustedFile(const std::string &path)
{
    const std::string whole = absolute(path);
    if (whole.empty())
        return std::unexpected(systemFault(path, errno));
    Walk walk(whole, Walk::Wanted::File);
    if (auto walked = walk.run(Missing::Refused); !walked)
        return std::unexpected(std::move(walked.error()));
    return openFileIn(walk.folder(), walk.name().c_str(),
        walk.name() == "." ? walk.at() : walk.at(walk.name()), O_RDONLY, 0);
}

std::expected<TrustedFolder, PathFault> TrustedFolder::open(
    const std::string &path, Missing missing)
{
    const std::string whole = absolute(path);
    if (whole.empty())
        return std::unexpected(systemFault(path, errno));
    Walk walk(whole, Walk::Wanted::Folder);
    if (auto walked = walk.run(missing); !walked)
        return std::unexpected(std::move(walked.error()));
    // Others may make files even in a sticky one.
    Descriptor folder(openat(walk.folder().get(), ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    struct stat info = {};
    if (!folder.isOpen() || fstat(folder.get(), &info) != 0)
        return std::unexpected(systemFault(walk.at(), errno));
    if (isWritableByOthers(info))
        return std::unexpected(faultOf(Kind::Writable, walk.at(), info));
    return TrustedFolder(std::move(folder), path);
}

std::expected<Descriptor, PathFault> TrustedFolder::openFile(
    const std::string &name, int flags, mode_t mode) const
{
    return openFileIn(m_folder, name.c_str(), m_path + '/' + name, flags, mode);
}

Descriptor TrustedFolder::createFile(const char *name, mode_t mode) const
{
    if (unlinkat(m_folder.get(), name, 0) != 0 && errno != ENOENT)
        return {};
    return Descriptor(
        openat(m_folder.get(), name, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, mode));
}

bool TrustedFolder::rename(const char *from, const char *to) const
{
    return renameat(m_folder.get(), from, m_folder.get(), to) == 0;
}

bool TrustedFolder::remove(const char *name) const
{
    return unlinkat(m_folder.get(), name, 0) == 0;
}

bool TrustedFolder::isInPlace() const
{
    struct stat here = {};
    struct stat there = {};
    return fstat(m_folder.get(), &here) == 0 && stat(m_path.c_str(), &there) == 0
        && here.st_dev == there.st_dev && here.st_ino == there.st_ino;
}

bool TrustedFolder::sync() const
{
    return fsync(m_folder.get()) == 0;
}

} // namespace clustd
