#pragma once

#include <QByteArray>
#include <QString>

namespace clustd::drivers {

/// Whose drivers these are. Their processes are told from all others of the host by it: it is part
/// of CLUSTD_DRIVER_MARK and of the names of their cgroups.
struct ProcessScope
{
    /// What the names of all cgroups of drivers begin with.
    static constexpr const char *kCgroupPrefix = "clustd:";
    static constexpr const char *kSaltName = "salt"; ///< The file in `place`

    QString cluster;
    QString node;
    /// Tells apart several daemons of one name on one host, as tests and demos run them; the
    /// absolute state directory serves. May be empty.
    QString place;
    bool usesCgroups = true; ///< False: as where no cgroup can be made
    /// Where commands start, absolute: that of the configuration file. Empty: where the daemon
    /// does.
    QString folder = {};
    /// Which folder `place` leads to here, since in containers of one host the same path leads to
    /// several. May be empty.
    QByteArray placeId = {};
    /// The others reach this machine over a loopback, as in tests and demos: what is on the
    /// interfaces of the host may be theirs.
    bool sharesNetwork = false;
    /// Kept in `place`, so that no other user can guess a mark and pose as a leftover. May be
    /// empty.
    QByteArray salt = {};
    /// On which the daemon listens, also while it does not run: no service can have it.
    quint16 port = 0;
    /// The name or address at which the other machines reach this one. May be empty.
    QString host = {};
    /// An examination must create nothing, as for `doctor` or a dry run.
    bool isReadOnly = false;
    /// An examination runs in the runner, which must not hang on the mount of a check (G11).
    bool isInRunner = false;

    /// "cluster/node@1f2e3d4c/driver/": what the mark of each process of @p driver begins with.
    [[nodiscard]] QByteArray mark(const QString &driver) const;
    /// "clustd:cluster:node@5a6b7c8d:driver". As far as `placeId` tells, no other daemon of the
    /// host has it.
    [[nodiscard]] QByteArray cgroupName(const QString &driver) const;
};

} // namespace clustd::drivers
