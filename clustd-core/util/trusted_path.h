#pragma once

#include "util/descriptor.h"

#include <expected>
#include <string>

#include <sys/types.h>

/// The gate for every file that steers this process: configuration, secrets, tokens, state, fence
/// plans. Who can change such a file, or put another one in its place, can make this process do
/// what they want, so nobody may but root and the user that it runs as (its effective user id).
///
/// A path is walked name by name, each by the descriptor of the folder before it. Every folder on
/// the way must belong to one of the two and be writable by nobody else. A sticky one (/tmp) is an
/// exception, since nobody can replace there what belongs to others. Symbolic links are followed
/// where one of the two has made them. Thread: any; may wait for the disk.
namespace clustd {

/// Why a path does not pass, in words for the person who can change that.
struct PathFault
{
    enum class Kind {
        System, ///< The kernel says no: `error`
        Owner, ///< The file belongs to somebody else
        Writable, ///< Others may write it
        Link, ///< A link, symbolic or hard, where something is to be written
        NotAFile, ///< A pipe, a socket or a device
        Folder, ///< A folder, and no file
        NotAFolder
    };
    Kind kind = Kind::System;
    std::string path; ///< What is wrong: what was asked for, or a folder or link on the way to it
    bool isOnTheWay = false; ///< A folder above what was asked for
    int error = 0; ///< errno
    uid_t owner = 0;
    mode_t mode = 0;

    /// Nobody may answer for it, though it could be read.
    [[nodiscard]] bool isDistrust() const
    {
        return kind == Kind::Owner || kind == Kind::Writable || kind == Kind::Link;
    }
    /// "belongs to alice (uid 1000), mode 0644, but this clustd runs as root (uid 0)"; without the
    /// path.
    [[nodiscard]] std::string what() const;
    /// "chmod go-w /etc/clustd/config.yml"; empty for Kind::System.
    [[nodiscard]] std::string remedy() const;
};

/// Opens a regular file for reading. A pipe, a socket or a device is not even opened.
[[nodiscard]] std::expected<Descriptor, PathFault> openTrustedFile(const std::string &path);

/// A folder in which nobody but root and this process's user can make, rename or remove anything.
/// What is opened in it is found by its descriptor, so it stays the same folder when its path
/// leads elsewhere later.
class TrustedFolder
{
public:
    enum class Missing {
        Refused,
        Made, ///< For this user alone, where the folder above it exists
        MadeWithParents ///< Readable by all, each name on disk
    };
    [[nodiscard]] static std::expected<TrustedFolder, PathFault> open(
        const std::string &path, Missing missing = Missing::Refused);

    /// Opens a regular file of this folder that passes the gate too, since it may have been there
    /// before the folder was safe. Never through a symbolic link; one whose contents are to be
    /// replaced must have no second name either. What is appended may also go to a device.
    /// @param flags of open(2); files that O_CREAT makes have @p mode
    [[nodiscard]] std::expected<Descriptor, PathFault> openFile(
        const std::string &name, int flags, mode_t mode = 0600) const;

    /// An empty file for writing under @p name. One that was there is left as it is and only loses
    /// its name, so nothing that it is linked to is truncated. Allocates nothing.
    /// @return closed, with errno, if it cannot be made
    [[nodiscard]] Descriptor createFile(const char *name, mode_t mode = 0600) const;

    /// False with errno.
    [[nodiscard]] bool rename(const char *from, const char *to) const;
    bool remove(const char *name) const;
    /// Makes the names in it survive a power cut. False with errno.
    [[nodiscard]] bool sync() const;

    /// Whether its path still leads to it: it may have been deleted, moved or mounted over.
    [[nodiscard]] bool isInPlace() const;

    [[nodiscard]] int descriptor() const { return m_folder.get(); }
    [[nodiscard]] const std::string &path() const { return m_path; }

private:
    TrustedFolder(Descriptor folder, std::string path)
        : m_folder(std::move(folder))
        , m_path(std::move(path))
    {
    }

    Descriptor m_folder;
    std::string m_path; ///< As it was asked for, for messages
};

} // namespace clustd
