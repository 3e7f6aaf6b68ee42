#pragma once

#include "mastership/services.h"
#include "node/alarms.h"
#include "node/event_log.h"
#include "node/own_machine.h"
#include "util/result.h"

#include <functional>
#include <vector>

namespace clustd::node {

/// The file is to be read again: says what has changed, and sees to it that a master does not get
/// drivers that could not run here. Thread: the cluster thread.
class FileOrders : public QObject
{
    Q_OBJECT
public:
    /// Reads it; with true only to look at it. Null: there is none.
    using Reread = std::function<Result<config::Config>(bool isDryRun)>;
    /// Takes over what can be while all runs. True: something else needs a restart, as a line for
    /// people may say.
    using Take = std::function<bool(const config::Config &fresh, QStringList &lines)>;
    /// What has changed, as a person reads it. Errors: Config, Refused.
    using Done = std::function<void(const Result<QStringList> &)>;

    /// All outlive this.
    FileOrders(const OwnMachine &self, mastership::Services &services, EventLog &events,
        Alarms &alarms, Reread reread, Take take);

    /// @p then comes once, maybe at once.
    void reload(bool isDryRun, Done then);
    /// To be called every second or so.
    void look();

private:
    void finish(const QString &lacks);
    [[nodiscard]] Result<QStringList> takeFile(bool isDryRun);

    /// Until it is known whether the new drivers could run here.
    struct Waiting
    {
        bool isDryRun = false;
        Done then;
        Instant giveUpAt{};
    };

    const OwnMachine &m_self;
    mastership::Services &m_services;
    EventLog &m_events;
    Alarms &m_alarms;
    const Reread m_reread;
    const Take m_take;
    std::vector<Waiting> m_waiting;
};

} // namespace clustd::node
