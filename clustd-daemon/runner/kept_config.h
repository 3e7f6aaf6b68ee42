#pragma once

#include "config/config_loader.h"

#include <optional>

namespace clustd::daemon {

/// The configuration that the daemon of this machine goes by, in memory that all incarnations of it
/// under one guard share: the next incarnation goes on with it when the file is broken by then. Not
/// on disk, since secrets stand in it. Made before the guard forks; empty where the kernel gives no
/// such memory. Thread: any, one at a time. Functions that return a configuration parse it, which
/// may block.
class KeptConfig
{
public:
    KeptConfig();
    ~KeptConfig();
    KeptConfig(const KeptConfig &) = delete;
    KeptConfig &operator=(const KeptConfig &) = delete;

    /// An incarnation begins with it: address, name, id and state folder are of this one until it
    /// ends.
    void begin(const config::Loaded &loaded) const;
    /// The daemon has accepted @p loaded. @param begun the configuration that begin() was given
    void reread(const config::Loaded &loaded, const config::Config &begun) const;
    /// The drivers of latest() are in force from now on. They may have waited for other machines.
    void noteDriversTaken() const;

    /// Certificates, passwords and tokens, which are renewed in place.
    struct Files
    {
        QByteArray httpToken;
        QList<QByteArray> etcd;
    };
    /// Reads the files that @p content (of content()) names. Blocks. Errors: Config.
    [[nodiscard]] static Result<Files> readFiles(const QByteArray &content);
    /// Returns false if @p files are the ones that are kept already.
    [[nodiscard]] bool takeFiles(const Files &files) const;

    /// What the file last said without an error, read again for the same host; without a config
    /// when nothing was kept, or when a daemon died while it wrote.
    [[nodiscard]] config::Loaded latest() const;
    /// Its text alone.
    [[nodiscard]] QByteArray latestYaml() const;
    /// The bytes of what a daemon goes by that has begun with one file and read another since, for
    /// one that may read none of them. Empty when nothing was kept.
    [[nodiscard]] QByteArray content() const;
    /// The content() of what was just read.
    [[nodiscard]] static QByteArray contentOf(const config::Loaded &loaded);
    /// Nothing for damaged bytes.
    [[nodiscard]] static std::optional<config::Config> inForce(const QByteArray &content);

private:
    int m_file; ///< memfd_create(2)
};

} // namespace clustd::daemon
