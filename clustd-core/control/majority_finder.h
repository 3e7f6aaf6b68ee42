#pragma once

#include "control/control_client.h"

#include <QObject>
#include <QUrl>

#include <cstddef>
#include <memory>
#include <vector>

namespace clustd::control {

/// Who is cut off knows least of all: looks among the other machines for one that hears a master
/// and a majority of the voters. Asks a few at a time.
///
/// Thread: the one that made it.
/// Owner:  any.
/// Errors: none; a machine that does not answer is passed over.
class MajorityFinder : public QObject
{
    Q_OBJECT
public:
    /// @param who as in ControlClient::Setup
    MajorityFinder(
        std::vector<crypto::Credentials> who, QString software, QObject *parent = nullptr);
    ~MajorityFinder() override;

    /// @p view is worth showing: whoever says so sees a master and a majority.
    [[nodiscard]] static bool isClear(const ClusterStatus &view);

    /// Asks @p others; what was asked before and is silent still is given up. Again after a while:
    /// goes on with those that were not asked yet. One of the signals follows, found() at most
    /// once, unless all keep silent.
    void look(std::vector<QUrl> others);
    void stop();

Q_SIGNALS:
    /// @p where sees clearly, and @p view is what.
    void found(const QUrl &where, const clustd::control::ClusterStatus &view);
    /// @p where answers, though it sees no master or no majority.
    void answered(const QUrl &where);
    /// Each has answered or cannot be reached, and none sees more.
    void exhausted();

private:
    void askNext();
    void drop(const ControlClient *client);

    std::vector<crypto::Credentials> m_who;
    QString m_software;
    std::vector<QUrl> m_others;
    std::size_t m_next = 0; ///< In m_others, which is a ring
    std::size_t m_left = 0; ///< Not asked yet since look()
    std::vector<std::unique_ptr<ControlClient>> m_asked;
};

/// Where the machines of @p status are dialled; those without a usable address are left out.
[[nodiscard]] std::vector<QUrl> addressesOf(const ClusterStatus &status);

} // namespace clustd::control
