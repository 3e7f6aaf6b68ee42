#pragma once

#include "drivers/checks/service_probe.h"
#include "drivers/contract/pending_action.h"
#include "yaml/section.h"

#include <QObject>
#include <QTimer>

#include <vector>

class QTcpSocket;

namespace clustd::drivers {

/// Waits until all that a driver needs is there (`wait_for`), looking ten times a second.
///
/// Thread: the chain's. Owner: QObject parent.
class Readiness : public QObject
{
    Q_OBJECT
public:
    explicit Readiness(QObject *parent = nullptr);
    ~Readiness() override;

    /// @p done comes once, from the event loop; its failure says what is missing.
    void await(const std::vector<Needed> &needed, Duration within, Driver::Done done);
    [[nodiscard]] bool isWaiting() const { return m_action.isOn(); }
    /// done comes with a failure.
    void cutShort();

private:
    void giveUpAfter(Duration within);
    void look();
    void checkMount(const QString &path);
    void checkFile(const QString &path);
    void onSocket();
    void next();
    void finish(const Outcome &outcome);

    std::vector<Needed> m_needed; ///< The first is what is missing
    PendingAction m_action;
    QString m_why;
    QTcpSocket *m_socket = nullptr;
    qsizetype m_attemptCount = 0; ///< The addresses of a name take turns.
    QTimer m_look;
    ServiceProbe m_mountProbe;
    PendingAction m_mountAnswer;
    Duration m_timeout{};
};

/// What the file may say at `wait_for`; faulty entries are left out.
[[nodiscard]] std::vector<Needed> readNeeded(const yaml::Section &driver, yaml::Reading &reading);

} // namespace clustd::drivers
