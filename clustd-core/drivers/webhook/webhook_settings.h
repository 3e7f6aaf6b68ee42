#pragma once

#include "drivers/network/web_request.h"
#include "yaml/section.h"

#include <QString>

#include <chrono>
#include <optional>

namespace clustd::drivers {

/// How a webhook verifies the assignment of an address, see AssignmentDriver.
struct ReadBack
{
    WebRequest request;
    QString field; ///< See jsonValueAtPath(). Its value must equal WebhookSettings::target.
    Duration lookEvery = std::chrono::seconds(30);
    Duration moveTimeout = std::chrono::seconds(30); ///< The longest that an assignment takes
    int machineCount = 1; ///< How many machines have a target.

    friend bool operator==(const ReadBack &, const ReadBack &) = default;
};

/// The keys of `type: webhook`.
struct WebhookSettings
{
    std::optional<WebRequest> start; ///< Nothing: no request
    std::optional<WebRequest> stop;
    std::optional<WebRequest> check;
    std::optional<ReadBack> readBack; ///< If present, there is `start`, but no `stop` or `check`.
    QString target; ///< This machine's value of {target}; empty if there is none
    QStringList retryOn; ///< See WebCall
    QString secretFile; ///< See SecretFile
    QString caFile;
    bool isRequired = false; ///< The machine is active until `stop` was answered

    friend bool operator==(const WebhookSettings &, const WebhookSettings &) = default;
};

[[nodiscard]] WebhookSettings readWebhook(const yaml::Section &driver, yaml::Reading &reading);

} // namespace clustd::drivers
