#pragma once

#include "mastership/services.h"
#include "util/clock.h"

#include <QTimer>

#include <functional>
#include <vector>

namespace clustd::node {

/// Asks the primary whether a planned move would empty unlogged tables that have rows.
///
/// Thread: the cluster thread. Owner: RoleRequests.
class UnloggedTableCheck : public QObject
{
    Q_OBJECT
public:
    /// Receives a description of the loss, or an empty string.
    using Then = std::function<void(const QString &loss)>;

    /// @param timeout after this time, the driver's latest report counts
    UnloggedTableCheck(mastership::Services &services, const Clock &clock,
        std::chrono::milliseconds timeout = std::chrono::seconds(3));

    /// Calls @p then once. Without a working PostgreSQL primary, it does so at once.
    void run(const Then &then);
    /// Appends the remedy to @p loss.
    [[nodiscard]] static QString describeRefusal(const QString &loss);

private:
    void handleReport(const drivers::News &news);
    void finish();

    mastership::Services &m_services;
    const Clock &m_clock;
    std::vector<Then> m_waiting;
    Instant m_askedAt{};
    QStringList m_tables;
    QTimer m_timer;
};

} // namespace clustd::node
