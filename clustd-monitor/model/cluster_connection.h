#pragma once

#include "control/control_client.h"
#include "control/majority_finder.h"

#include <QObject>
#include <QTimer>
#include <QUrl>

#include <memory>
#include <optional>
#include <vector>

namespace clustd::monitor {

enum class ConnectionState {
    Connecting, ///< Never yet connected
    Live,
    Stale, ///< Connected, but nothing was heard for a while
    Lost, ///< Was connected; trying again
    Refused ///< The token is not accepted; trying again does not help
};

/// One cluster's conversation: asks one machine, goes on with another when that one is lost, and
/// has a second, small one with the master where that is another machine, since only the master
/// itself knows its lease. A machine that is cut off knows least of all: while it sees no master or
/// no majority, others are asked, and the first one that sees both is spoken to from then on. So
/// they are while it is silent; then any that answers will do.
///
/// Thread: the GUI's. Owner: Cluster.
/// Errors: stateChanged() with trouble().
class ClusterConnection : public QObject
{
    Q_OBJECT
public:
    struct Setup
    {
        std::vector<QUrl> uris; ///< At least one
        crypto::Credentials credentials;
        std::vector<QUrl> known = {}; ///< Other machines that were seen there earlier
    };
    explicit ClusterConnection(Setup setup, QObject *parent = nullptr);
    ~ClusterConnection() override;

    void open();

    [[nodiscard]] ConnectionState state() const { return m_state; }
    /// What is wrong and what can be done; empty while all is well.
    [[nodiscard]] const QString &trouble() const { return m_trouble; }
    [[nodiscard]] QString server() const { return m_client->server(); }
    [[nodiscard]] QUrl uri() const { return m_client->uri(); }
    /// "admin/alice"
    [[nodiscard]] static QString identityOf(const crypto::Credentials &who);
    [[nodiscard]] bool isAdmin() const;
    [[nodiscard]] crypto::Credentials credentials() const { return m_setup.credentials.clone(); }
    /// Watches as @p admin, who sees what drivers print; nothing: under its own token again.
    void watchAs(const std::optional<crypto::Credentials> &admin);
    /// Begins anew after Refused.
    void retry();
    /// When the last word came, milliseconds since 1970 UTC; 0: never.
    [[nodiscard]] qint64 heardMs() const { return m_heardMs; }

    using Handler = control::ControlClient::Handler;
    /// Under other credentials, over a connection of its own to the machine that is asked now.
    void requestAs(const crypto::Credentials &who, const QString &method, const QCborMap &params,
        std::chrono::milliseconds timeout, Handler handler);
    /// Ask for the links less often while nobody looks.
    void setWatched(bool isWatched);

    /// A machine tells its status about every second. One that has not is asked for it.
    static constexpr std::chrono::milliseconds kAskAfter{1100};
    /// Without an answer it is given up for another one.
    static constexpr std::chrono::milliseconds kStaleAfter{1500};
    static constexpr std::chrono::milliseconds kUsual{8000};

Q_SIGNALS:
    void stateChanged();
    /// The token of watchAs() is not accepted; the connection's own is in use again.
    void adminRefused(const QString &why);
    void statusArrived(const clustd::control::ClusterStatus &status);
    void linksArrived(const std::vector<clustd::control::LinkRow> &links);
    void eventsArrived(const std::vector<clustd::control::EventEntry> &entries);
    /// What is left of the master's lease of @p leaseMs, in milliseconds.
    void leaseArrived(const QString &master, qint64 leftMs, qint64 leaseMs);

private:
    [[nodiscard]] std::unique_ptr<control::ControlClient> makeClient(
        std::vector<QUrl> uris, const crypto::Credentials &who, bool reconnects) const;
    void setState(ConnectionState state, const QString &trouble);
    void onStatus(const control::ClusterStatus &status);
    void followMaster(const control::ClusterStatus &status);
    void lookElsewhere();
    void askStatus();
    void awaitStatus();
    void moveTo(const QUrl &where);
    [[nodiscard]] std::vector<QUrl> allUris() const;
    void askLinks();
    void askLinksAfter(const QString &machine);

    Setup m_setup;
    std::unique_ptr<control::ControlClient> m_client;
    std::unique_ptr<control::ControlClient>
        m_masterClient; ///< Only while the master is not server()
    QUrl m_masterUri;
    control::MajorityFinder m_scout;

    ConnectionState m_state = ConnectionState::Connecting;
    QString m_trouble;
    QString m_givenTrouble; ///< Why an address that the user gave has failed.
    qint64 m_heardMs = 0;
    QTimer m_ask;
    QTimer m_stale;
    QTimer m_search; ///< While nobody answers
    bool m_isWatchingAsAdmin = false;
    QTimer m_again; ///< While none that answers sees a master
    qint64 m_clearMs = 0; ///< When one last did
    QTimer m_links;
    bool m_isWatched = true;
    bool m_isAsking = false;
    std::vector<control::LinkRow> m_linksSoFar; ///< Of the pages of one answer
    std::size_t m_refusals = 0; ///< One after the other
    std::size_t m_machines = 0;
};

} // namespace clustd::monitor
