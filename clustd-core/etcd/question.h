#pragma once

#include "etcd/servers.h"

#include <QTimer>

namespace clustd::etcd {

/// Sends one request to one server after the other, until one answers. It deletes itself.
class Servers::Question : public QObject
{
public:
    enum class Kind {
        Request, ///< Logs in where that is necessary.
        Login,
        Probe ///< Has no token, so a refusal for that reason is a good answer.
    };
    /// Receives the answer, and the Trouble::code of the last error or kDeadlineExceeded.
    using Ended = std::function<void(const Result<QJsonObject> &answer, int code)>;

    Question(
        Servers &servers, Kind kind, QString path, QJsonObject body, Urgency urgency, Ended done);

    void begin();
    /// Asks only @p server, and does not make it the preferred one.
    void beginAt(qsizetype server);
    /// Makes a login ask the next server as soon as an urgent request would.
    void hurry();
    /// Starts again with a new token. Returns false if that was done already, or is of no use.
    bool logInAgain();

private:
    void giveUp();
    void askNext();
    void send(qsizetype server, qsizetype address);
    void take(QNetworkReply &reply, qsizetype server);
    void endWithFailure(const QString &why = {});
    void end(const Result<QJsonObject> &result);

    Servers &m_servers;
    const Kind m_kind;
    const QString m_path;
    const QJsonObject m_body;
    const Urgency m_urgency;
    Ended m_done;
    std::optional<qsizetype> m_onlyServer;
    qsizetype m_first = 0;
    qsizetype m_askedMax;
    qsizetype m_asked = 0;
    qsizetype m_refusedConnections = 0;
    QStringList m_silent; ///< The servers that were asked and have not answered.
    QByteArray m_token;
    bool m_hasLoggedInAgain = false;
    bool m_isHungUp = false; ///< A server has closed the connection without an answer.
    int m_code = 0;
    QStringList m_troubles;
    QString m_remedy;
    QTimer m_slow;
    QTimer m_giveUp;
};

} // namespace clustd::etcd
