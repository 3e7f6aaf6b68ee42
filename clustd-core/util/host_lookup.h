#pragma once

#include <QHostInfo>

#include <functional>

/// Looks up host names, and remembers their last addresses for the whole process. Unlike
/// QHostInfo::lookupHost(), it recovers if a thread cannot be started. Thread: any.
namespace clustd {

/// When the last known addresses of a name replace a new lookup.
enum class LastAddresses {
    WithoutThread, ///< Only while the lookup cannot begin.
    WithoutAnswer ///< Also if it fails or is slow. The caller must verify who answers there.
};

/// Calls @p done once, from the event loop of @p context, unless that is destroyed first.
void lookUpHost(const QString &name, LastAddresses fallback, QObject *context,
    const std::function<void(const QHostInfo &)> &done);

/// Returns the last known addresses of @p name, sorted and separated by spaces.
[[nodiscard]] QString lastAddressesOf(const QString &name);
/// Takes over what lastAddressesOf() returned in an earlier process.
void restoreLastAddresses(const QString &name, const QString &addresses);

} // namespace clustd
