#pragma once

#include "drivers/contract/driver_note.h"
#include "drivers/exec/promotable_driver.h"

#include <optional>

namespace clustd::drivers {

/// `type: exec` with `promote` and `demote`: a service that replicates its data by itself. `demote`
/// makes it a replica of the master, and runs again for each new one. With `position`, the election
/// learns how far the data reach here: what that prints counts under the mastership that this
/// machine last led or followed.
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

    Activation m_activation; ///< Of the last start
    Topology m_topology;
    QString m_followedHost; ///< The host that it was last made a replica of
    bool m_isActionRunning = false;
    QTimer m_retryTimer;
    const DriverNote m_tokenFile;
    Term m_token; ///< Of the master whose writes are here
    std::optional<DataCopy> m_lastRead;
    QString m_positionOutput; ///< By `position`
    CommandRun *m_positionCommand = nullptr;
};

} // namespace clustd::drivers
