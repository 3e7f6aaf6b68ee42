#pragma once

#include "model/cluster_book.h"
#include "window/keyring.h"

#include <QObject>

class QWidget;

namespace clustd::monitor {

/// Opens, asks for and forgets clusters: here the book, the settings, the desktop's keyring and the
/// person meet.
///
/// Thread: the GUI's. Owner: the main window, over which dialogs open.
class KnownClusters : public QObject
{
    Q_OBJECT
public:
    /// @param settings must outlive it. Nothing: nothing is kept
    KnownClusters(ClusterBook &book, QSettings *settings, QWidget *window);

    /// Connects the clusters of the last time. Those whose token is not kept wait for it; where it
    /// is the only one, the person is asked at once.
    void openAll();
    /// One that the command line names; known from now on, unless a cluster of that name and
    /// address is.
    void open(ClusterEntry entry, ClusterConnection::Setup setup);
    /// Asks the person for a new one.
    void add();
    /// The same, with @p address filled in.
    void addAt(const QString &address);
    /// remove(), once the person has confirmed it.
    void askToRemove(Cluster *cluster);
    void remove(Cluster *cluster);
    /// Asks the person for another address or token of @p cluster; what is wrong stands above.
    void change(Cluster *cluster);
    /// Tries again, with what the token's file holds by now.
    void retry(Cluster *cluster);
    /// Of one that waits for its token: asks for it again, or knows it no more.
    void giveToken(const QString &key);
    void forget(const QString &key);
    void openJournal(const QString &path);
    /// What else runs on the machine that says @p status waits for its token from now on.
    void offerOthers(const control::ClusterStatus &status);

Q_SIGNALS:
    /// Some are about to wait that nobody has asked for.
    void offering();
    /// What is to be kept is another than before.
    void changed();
    /// A line for the person that asks for nothing, to be shown for @p ms.
    void told(const QString &text, int ms);

private:
    void wait(const ClusterEntry &entry, const QString &trouble);
    void keep(const QString &key, const QByteArray &token);
    /// @param replaced goes once there is another one in its place
    void ask(const ClusterEntry &entry, const QString &trouble, Cluster *replaced = nullptr);

    ClusterBook &m_book;
    QSettings *m_settings;
    QWidget *m_window;
    Keyring m_keyring;
    QSet<QString> m_offered; ///< Once is enough
};

} // namespace clustd::monitor
