#pragma once

#include "config/config.h"
#include "yaml/section.h"

#include <QUrl>

#include <cstdint>
#include <optional>
#include <utility>

namespace clustd::config {

/// ws://host:port without anything behind, or nothing after a fault at @p path.
[[nodiscard]] std::optional<QUrl> parseMachineUri(
    const QString &text, int line, const QString &path, yaml::Reading &reading);

[[nodiscard]] bool isOnLoopback(const QUrl &url);

/// At which the machines of the file reach each other: what is written there, and what /etc/hosts
/// knows of names. No name server is asked.
[[nodiscard]] QStringList hostsOf(const Config &config);

/// "127.0.0.1:3080" or "[::1]:3080" as an IP address and a port.
[[nodiscard]] std::optional<std::pair<QString, std::uint16_t>> parseAddressAndPort(
    const QString &text);

} // namespace clustd::config
