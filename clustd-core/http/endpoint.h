#pragma once

#include "util/descriptor.h"
#include "util/result.h"

#include <QHostAddress>
#include <QString>

#include <vector>

namespace clustd::http {

/// Where to listen.
struct Endpoint
{
    QString address; ///< An IP address; "::" is IPv6 and IPv4
    std::uint16_t port = 0; ///< 0: any that is free, for tests

    /// "127.0.0.1:3080", "[::1]:3080"
    [[nodiscard]] QString text() const;

    friend bool operator==(const Endpoint &, const Endpoint &) = default;
};

/// A socket that listens there and never blocks.
/// Errors: System, in words for who wrote @p key into the file.
[[nodiscard]] Result<Descriptor> listenOn(const Endpoint &endpoint, const QString &key);

/// Sockets that another process has opened for this one, and keeps open while one daemon follows
/// another: meanwhile connections wait in them. Thread: any, one at a time.
class OpenPorts
{
public:
    OpenPorts() = default;
    /// Takes the listening ones out of @p files.
    explicit OpenPorts(std::vector<Descriptor> &files);

    /// Closes those that listen elsewhere.
    void keep(const std::vector<Endpoint> &wanted);
    /// Listens as http::listenOn() does, with one of the open ports where there is one.
    [[nodiscard]] Result<Descriptor> listenOn(const Endpoint &endpoint, const QString &key) const;

private:
    std::vector<Descriptor> m_sockets;
};

/// The port that a listening socket got.
[[nodiscard]] std::uint16_t portOf(const Descriptor &listening);

/// A new connection.
struct Incoming
{
    Descriptor socket; ///< Never blocks; not open: nobody is waiting, or errno says why not
    QHostAddress address;
    bool isLocal = false; ///< Comes from this machine
};
[[nodiscard]] Incoming acceptOne(const Descriptor &listening);

} // namespace clustd::http
