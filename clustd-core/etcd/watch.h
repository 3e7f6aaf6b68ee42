#pragma once

#include "etcd/gateway.h"
#include "etcd/servers.h"

#include <QPointer>
#include <QTimer>

namespace clustd::etcd {

/// Follows all keys under a prefix: first what is there, then each change. Where the stream ends,
/// it goes on at the next server; where it cannot go on, since the history was compacted or is
/// another one, it begins again with what is there.
///
/// Thread: the cluster thread. Owner: EtcdRegister. Errors: none; it goes on trying.
class Watch : public QObject
{
    Q_OBJECT
public:
    Watch(Servers &servers, QByteArray prefix, QObject *parent = nullptr);
    ~Watch() override;

    void begin();
    /// A server has shown that revision. If the stream does not soon, it hangs.
    void expect(quint64 revision);
    /// Ends the pause before the next attempt, because etcd answers again.
    void retryNow();
    /// The ID of the etcd cluster from which the latest keys came.
    [[nodiscard]] const QString &clusterId() const { return m_clusterId; }

Q_SIGNALS:
    /// All there is. What is not in it does not exist.
    void found(const QList<clustd::etcd::KeyValue> &all);
    void changed(const clustd::etcd::KeyValue &keyValue);

private:
    void open(quint64 fromRevision);
    void listen(quint64 fromRevision);
    void read();
    void checkHistory();
    /// @param canGoOn what it knows may still be so
    void beginAgain(const QString &why, bool canGoOn);

    Servers &m_servers;
    const QByteArray m_prefix;
    QNetworkAccessManager m_manager;
    QPointer<QNetworkReply> m_stream;
    qsizetype m_server = 0;
    QString m_clusterId;
    QByteArray m_token; ///< With which the stream was opened.
    QByteArray m_rest; ///< Of a line that has not come whole
    quint64 m_revision = 0; ///< The latest that it has told
    bool m_hasBegun = false; ///< The present stream
    bool m_goesOn = false; ///< The present or next stream goes on where the last one has ended
    quint64 m_expected = 0; ///< To be told before m_hangs ends
    int m_doublings = 0; ///< Of the time before it begins again
    QTimer m_again;
    QTimer m_hangs;
};

} // namespace clustd::etcd
