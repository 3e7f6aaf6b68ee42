#include "etcd/watch.h"

#include "util/log_categories.h"

#include <QNetworkReply>
#include <QRandomGenerator>

#include <algorithm>
#include <utility>

using namespace Qt::Literals::StringLiterals;

namespace clustd::etcd {
namespace {

/// A thousand statuses; what is longer is none of ours.
constexpr qsizetype kLineMax = 16 * 1024 * 1024;

/// A busy server is left in peace for longer and longer, and many machines do not come at once.
constexpr int kDoublingsMax = 4;
constexpr int kHangsAfter = 3; ///< How many times as long is waited for a change as for an answer

} // namespace

Watch::Watch(Servers &servers, QByteArray prefix, QObject *parent)
    : QObject(parent)
    , m_servers(servers)
    , m_prefix(std::move(prefix))
    , m_server(QRandomGenerator::global()->bounded(servers.count()))
{
    m_again.setSingleShot(true);
    m_hangs.setSingleShot(true);
    connect(&m_again, &QTimer::timeout, this, [this] {
        if (m_goesOn)
            open(m_revision + 1);
        else
            begin();
    });
    connect(&m_hangs, &QTimer::timeout, this, [this] {
        if (m_revision < m_expected)
            beginAgain(u"the server lags behind the others"_s, true);
    });
}

Watch::~Watch()
{
    delete m_stream;
}

void Watch::begin()
{
    m_servers.ask(
        u"/v3/kv/range"_s, rangeUnder(m_prefix),
        [this, watch = QPointer(this)](const Result<QJsonObject> &answer) {
            if (!watch)
                return;
            if (!answer) {
                beginAgain(answer.error().what, false);
                return;
            }
            m_revision = storeRevisionOf(*answer);
            m_clusterId = clusterIdOf(*answer);
            open(m_revision + 1);
            Q_EMIT found(keyValuesOf(*answer));
        },
        Urgency::CanWait);
}

void Watch::open(quint64 fromRevision)
{
    m_servers.logIn([this, watch = QPointer(this), fromRevision](const Result<void> &loggedIn) {
        if (watch && loggedIn)
            listen(fromRevision);
        else if (watch)
            beginAgain(loggedIn.error().what, true);
    });
}

void Watch::listen(quint64 fromRevision)
{
    m_rest.clear();
    m_hasBegun = false;
    m_token = m_servers.token();
    m_manager.clearConnectionCache(); // It would show the certificate of the first stream for ever.
    m_stream = m_servers.stream(
        m_manager, m_server, u"/v3/watch"_s, watchUnder(m_prefix, fromRevision), m_token);
    connect(m_stream, &QNetworkReply::readyRead, this, [this] { read(); });
    connect(m_stream, &QNetworkReply::finished, this, [this] {
        // What a server says instead of beginning may be about what was asked of it.
        const bool isSilent
            = !m_stream->attribute(QNetworkRequest::HttpStatusCodeAttribute).isValid();
        beginAgain(m_stream->errorString(), m_hasBegun || isSilent);
    });
}

void Watch::retryNow()
{
    if (m_again.isActive())
        m_again.start(0);
}

void Watch::expect(quint64 revision)
{
    if (m_stream && !m_hasBegun && m_token != m_servers.token())
        beginAgain(u"the server has not accepted the previous token"_s, true);
    if (!m_stream || revision <= m_revision || m_hangs.isActive())
        return;
    m_expected = revision;
    m_hangs.start(std::chrono::ceil<std::chrono::milliseconds>(
        kHangsAfter * (1 << m_doublings) * m_servers.patience().giveUpAfter));
}

void Watch::read()
{
    m_rest += m_stream->readAll();
    // A stream that is catching up does not hang. A new one would make etcd send the backlog again.
    if (m_hangs.isActive() && m_revision < m_expected)
        m_hangs.start();
    const QPointer<QNetworkReply> stream = m_stream;
    while (stream && stream == m_stream) {
        const qsizetype end = m_rest.indexOf('\n');
        if (end < 0 && m_rest.size() <= kLineMax)
            return;
        const std::optional<WatchLine> line = watchLineOf(m_rest.left(end));
        m_rest.remove(0, end + 1);
        if (!line || !line->end.isEmpty()) {
            // etcd checks the token only when a watch begins.
            if (!m_hasBegun && m_token == m_servers.token())
                m_servers.forgetToken();
            beginAgain(line ? line->end : u"the reply is malformed"_s, false);
            return;
        }
        if (line->begunAt) {
            m_hasBegun = true;
            if (m_goesOn && *line->begunAt < m_revision)
                checkHistory();
        }
        for (const KeyValue &change : line->changes) {
            m_clusterId = line->clusterId;
            m_revision = std::max(m_revision, change.revision);
            m_doublings = 0;
            Q_EMIT changed(change);
        }
    }
}

/// The server is a little behind, or all of them were restored from a backup.
void Watch::checkHistory()
{
    m_servers.ask(u"/v3/kv/range"_s, rangeOf(m_prefix),
        [this, watch = QPointer(this), stream = m_stream](const Result<QJsonObject> &answer) {
            if (watch && stream && stream == m_stream && answer
                && storeRevisionOf(*answer) < m_revision)
                beginAgain(u"etcd's revision went backwards"_s, false);
        });
}

void Watch::beginAgain(const QString &why, bool canGoOn)
{
    m_goesOn = canGoOn && m_revision > 0;
    qCDebug(lcElection).noquote() << "etcd: the watch at" << m_servers.nameOf(m_server)
                                  << "has ended:" << why << "->"
                                  << (m_goesOn ? "resuming" : "restarting") << "at the next server";
    if (QNetworkReply *stream = std::exchange(m_stream, nullptr)) {
        stream->disconnect(this);
        stream->abort();
        stream->deleteLater();
    }
    m_hangs.stop();
    m_server = (m_server + 1) % m_servers.count();
    const auto pause = std::chrono::ceil<std::chrono::milliseconds>(
        m_servers.patience().retryAfter * (1 << m_doublings));
    const int pauseMs = int(pause.count());
    m_doublings = std::min(m_doublings + 1, kDoublingsMax);
    m_again.start(pauseMs / 2 + QRandomGenerator::global()->bounded(pauseMs + 1));
}

} // namespace clustd::etcd
