#pragma once

#include "util/descriptor.h"

#include <QTemporaryDir>
#include <QTest>

#include <array>
#include <filesystem>
#include <fstream>
#include <sstream>

#include <sys/socket.h>

namespace clustd::test {

/// Provides a temporary directory whose files are addressed by relative names.
class ScratchDirectory
{
public:
    ScratchDirectory()
    {
        if (!m_directory.isValid())
            qFatal("The temporary directory cannot be created.");
    }

    [[nodiscard]] std::string path() const { return m_directory.path().toStdString(); }
    [[nodiscard]] std::string path(const std::string &name) const { return path() + '/' + name; }
    [[nodiscard]] bool contains(const std::string &name) const
    {
        return std::filesystem::exists(path(name));
    }

    /// Writes a file that only its owner can access, and creates missing parent directories.
    void write(const std::string &name, const std::string &content) const
    {
        using std::filesystem::perms;
        const std::filesystem::path file = path(name);
        std::filesystem::create_directories(file.parent_path());
        std::ofstream(file) << content;
        std::filesystem::permissions(file, perms::owner_read | perms::owner_write);
    }

    [[nodiscard]] std::string read(const std::string &name) const
    {
        std::ostringstream content;
        content << std::ifstream(path(name)).rdbuf();
        return content.str();
    }

private:
    QTemporaryDir m_directory;
};

/// Owns two connected, non-blocking Unix sockets.
struct SocketPair
{
    explicit SocketPair(int type)
    {
        std::array<int, 2> ends{};
        if (socketpair(AF_UNIX, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends.data()) != 0)
            qFatal("The socket pair cannot be created.");
        sender.reset(ends[0]);
        receiver.reset(ends[1]);
    }

    Descriptor sender;
    Descriptor receiver;
};

} // namespace clustd::test
