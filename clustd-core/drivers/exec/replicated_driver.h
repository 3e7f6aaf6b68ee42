#pragma once

#include "drivers/contract/driver_note.h"
#include "drivers/exec/promotable_driver.h"

#include <optional>

namespace clustd::drivers {

/// `type: exec` with `promote` and `demote`: a service that replicates its own data. `demote` makes
/// it a replica of the master, and runs again for each new master. The optional `position` command
/// tells the election how far the local data reach. Its output is paired with the term of the
/// master that this machine last was or followed.
class ReplicatedDriver final : public PromotableDriver
{
    Q_OBJECT
public:
    ReplicatedDriver(DriverConfig config, ProcessScope scope, QObject *parent = nullptr);

    void start(const Activation &activation, Done done) override;
    void stop(const Activation &activation, Done done) override;
    void fence(
        const Activation &activation, Duration within, Duration killWithin, Done done) override;
    void take(const DriverOrder &order) override;
    void setTopology(const Topology &topology);
    void readData(const DataRead &then) override;

protected:
    void complete(ChildSpec &spec, const char *action, Duration within) const override;

private:
    void follow();
    void recordToken(Term token);

    Activation m_activation; ///< The activation passed to the last start().
    Topology m_topology;
    QString m_followedHost; ///< The host that the service was last told to replicate from.
    bool m_isActionRunning = false;
    QTimer m_retryTimer;
    const DriverNote m_tokenFile;
    Term m_token; ///< Term of the master whose writes this machine holds.
    std::optional<DataCopy> m_lastRead;
    QString m_positionOutput; ///< The last line that the `position` command printed.
    CommandRun *m_positionCommand = nullptr;
};

} // namespace clustd::drivers
