#pragma once

#include "drivers/contract/secret_file.h"
#include "drivers/network/network_task.h"
#include "drivers/network/web_request.h"

#include <functional>

namespace clustd::drivers {

/// A request to be sent until the server gives the answer that is expected.
struct WebCall
{
    WebRequest request;
    Placeholders values; ///< Without the secret
    QString caFile;
    Duration most{}; ///< For one try
    bool isRepeated = true; ///< As long as the task lasts, where another try may help
    QStringList retryOn = {}; ///< Further statuses after which another try may help: "423"
};

/// The result of one try. Its texts do not contain the secret.
struct WebReply
{
    HttpAnswer answer;
    QString text; ///< "https://example.com answered 503 Service Unavailable"
    QString excerpt; ///< The first line of the body, if that is readable
    bool isExpected = false;
    bool mayRetry = false; ///< The answer is not the expected one, but another try may help.

    [[nodiscard]] Outcome failure() const;
};

/// Sends the request once and calls @p then. If the secret cannot be read, @p task fails instead.
void sendOnce(NetworkTask &task, SecretFile &secret, const WebCall &web,
    const std::function<void(const WebReply &)> &then);

/// Sends it and finishes @p task with what came of it.
/// @param secret outlives the task; read anew for each try, and hidden in whatever is said
/// @param said gets each answer as a line for people
void call(NetworkTask &task, SecretFile &secret, const WebCall &web,
    const std::function<void(const QString &)> &said);

} // namespace clustd::drivers
