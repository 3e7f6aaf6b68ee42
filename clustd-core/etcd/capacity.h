#pragma once

#include <QByteArray>
#include <QString>

#include <optional>

namespace clustd::etcd {

/// How full a server's database is. At its quota all servers refuse every write, until somebody
/// makes room: then there is no master.
struct Fill
{
    qint64 used = 0; ///< Bytes
    qint64 quota = 0; ///< Bytes
    /// Nobody has ever made etcd forget old values, though there are many.
    bool keepsAll = false;

    [[nodiscard]] bool isNearlyFull() const { return used >= quota / 4 * 3; }
    /// "1.6 GB of 2.1 GB".
    [[nodiscard]] QString text() const;
};

/// How full a server is, by what it answers at /metrics. Nothing if that is missing there.
[[nodiscard]] std::optional<Fill> fillOf(const QByteArray &metrics);

} // namespace clustd::etcd
