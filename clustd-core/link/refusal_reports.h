#pragma once

#include <QElapsedTimer>
#include <QObject>
#include <QTimer>

#include <chrono>
#include <cstddef>
#include <map>
#include <vector>

namespace clustd::link {

/// Bounds what strangers can make us say: the first refusal of a reason is reported at once,
/// further ones together, after a pause. Thread: the one that made it.
class RefusalReports : public QObject
{
    Q_OBJECT
public:
    /// @param pauses between the reports of a reason, until the longest passes without a refusal;
    /// the last is repeated
    explicit RefusalReports(
        std::vector<std::chrono::milliseconds> pauses, QObject *parent = nullptr);

    /// @param reason one of a small fixed set (Disconnection::label()), for each is kept.
    void note(const QString &address, const QString &node, const QString &reason, int count = 1);

Q_SIGNALS:
    /// @p address and @p node are the latest of the @p count.
    void report(const QString &address, const QString &node, const QString &reason, int count);

private:
    struct Waiting
    {
        QString address;
        QString node;
        int count = 0;
        std::size_t reports = 0; ///< Since it was last quiet for the longest pause
        QElapsedTimer sinceLast;
        QTimer pause;
    };
    void tell(const QString &reason, Waiting &waiting);

    const std::vector<std::chrono::milliseconds> m_pauses;
    std::map<QString, Waiting> m_waiting; ///< By reason
};

} // namespace clustd::link
