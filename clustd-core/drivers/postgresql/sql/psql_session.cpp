#include "drivers/postgresql/sql/psql_session.h"

#include "drivers/contract/timer_limits.h"
#include "util/clock.h"

#include <QRegularExpression>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstring>
#include <utility>

#include <sys/socket.h>
#include <unistd.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {
/// The size limit for the result of one query. clustd's queries return only a few lines.
constexpr qsizetype kQueryResultBytesMax = 1 << 20;

/// SQL that disables idle_session_timeout and transaction_timeout where the server has them. They
/// cannot be passed as connection options, because an older server rejects options that it does not
/// know.
constexpr QByteArrayView kDisableTimeoutsSql
    = "SELECT 1 FROM unnest(ARRAY['idle_session_timeout', 'transaction_timeout']) n WHERE CASE "
      "WHEN "
      "current_setting(n, true) IS NOT NULL THEN set_config(n, '0', false) = '' END;\n";

constexpr std::chrono::seconds kLocalConnectTimeout(2);
/// TCP, TLS and SCRAM take about seven round trips, and a round trip may take a second.
/// `tcp_user_timeout` ends an attempt to reach a dead machine sooner.
constexpr std::chrono::seconds kRemoteConnectTimeout(10);

/// Whether the connection string names a host, rather than the local server's socket directory.
bool isRemoteConninfo(const QString &connection)
{
    static const QRegularExpression form(u"^host='?[^'/@]"_s);
    return form.match(connection).hasMatch();
}

} // namespace

QStringList psqlCommand(const QString &programs, const QString &connection)
{
    const std::chrono::seconds connectTimeout
        = isRemoteConninfo(connection) ? kRemoteConnectTimeout : kLocalConnectTimeout;
    return {programs + u"/psql"_s, u"-XAtqw"_s, u"-v"_s, u"VERBOSITY=terse"_s, u"-f"_s, u"-"_s,
        u"-d"_s,
        connection + u" connect_timeout=%1"_s.arg(connectTimeout.count())
            + u" tcp_user_timeout=3000 application_name=clustd options='-c "
              u"default_transaction_read_only=off -c statement_timeout=0 -c lock_timeout=0 -c "
              u"idle_in_transaction_session_timeout=0 -c client_min_messages=error -c "
              u"standard_conforming_strings=on -c search_path=pg_catalog,pg_temp -c "
              u"default_transaction_isolation=read\\\\ committed -c synchronous_commit=local'"_s};
}

PsqlSession::PsqlSession(QObject *parent)
    : SqlSession(parent)
    , m_queryTimer(this)
{
    m_queryTimer.setSingleShot(true);
    connect(
        &m_queryTimer, &QTimer::timeout, this, [this] { close(u"PostgreSQL does not answer"_s); });
}

PsqlSession::~PsqlSession()
{
    m_pendingQueries.clear();
    close(u"the session has ended"_s);
}

void PsqlSession::setPsqlCommand(const ChildSpec &spec)
{
    if (m_psqlCommand.argv == spec.argv && m_psqlCommand.environment == spec.environment)
        return;
    close(u"the query was cancelled because the connection settings have changed"_s);
    m_psqlCommand = spec;
}

Result<void> PsqlSession::open()
{
    std::array<int, 2> ends{};
    if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
        return fail(ErrorCode::System, {}, QString::fromLocal8Bit(std::strerror(errno)));
    ChildSpec spec = m_psqlCommand;
    if (m_usesReplicationConnection && !spec.argv.isEmpty())
        spec.argv.last() += u" replication=database"_s;
    spec.input = spec.output = ends[1];
    spec.keepsErrorsApart = true;
    m_psqlProcess = std::make_unique<ChildProcess>();
    const Result<void> started = m_psqlProcess->start(spec);
    ::close(ends[1]);
    m_stdioSocket = ends[0];
    if (!started) {
        close({});
        return fail(started.error());
    }
    m_partialLine.clear();
    m_currentResultBytes = 0;
    m_currentResultLines.clear();
    m_errorPipe = Descriptor(m_psqlProcess->takeOutput());
    m_unconsumedErrorOutput.clear();
    m_socketNotifier = std::make_unique<QSocketNotifier>(m_stdioSocket, QSocketNotifier::Read);
    connect(m_socketNotifier.get(), &QSocketNotifier::activated, this, &PsqlSession::onReadable);
    return {};
}

void PsqlSession::runQuery(const QString &sql, Duration timeout, RowsCallback then)
{
    const QByteArray endMarker = "clustd-" + QByteArray::number(++m_lastQuerySequenceNumber);
    const bool isFirst = m_stdioSocket < 0;
    if (isFirst) {
        if (const Result<void> opened = open(); !opened) {
            QMetaObject::invokeMethod(
                this, [then = std::move(then), opened] { then(std::unexpected(opened.error())); },
                Qt::QueuedConnection);
            return;
        }
    }
    Instant deadline = clusterNow() + timeout;
    // Connecting to a distant server must not use up the time of the queries that wait for it.
    if (isRemoteConninfo(m_psqlCommand.argv.constLast())) {
        if (isFirst)
            deadline += kRemoteConnectTimeout;
        else if (!m_pendingQueries.empty())
            deadline = std::max(deadline, m_pendingQueries.back().deadline);
    }
    m_pendingQueries.push_back({endMarker, deadline, std::move(then)});
    const QByteArray text = (isFirst ? kDisableTimeoutsSql.toByteArray() : QByteArray())
        + sql.toUtf8() + "\n\\warn " + endMarker + "\n\\echo " + endMarker + '\n';
    // If the query cannot be sent in full, let it time out at once. A query is far smaller than the
    // socket's buffer, so a short write means that psql hangs.
    if (::send(
            m_stdioSocket, text.constData(), std::size_t(text.size()), MSG_NOSIGNAL | MSG_DONTWAIT)
        != text.size())
        m_pendingQueries.back().deadline = clusterNow();
    restartQueryTimer();
}

void PsqlSession::restartQueryTimer()
{
    if (m_pendingQueries.empty())
        m_queryTimer.stop();
    else
        m_queryTimer.start(timerSpan(
            std::max(m_pendingQueries.front().deadline - clusterNow(), Duration::zero())));
}

void PsqlSession::onReadable()
{
    std::array<char, 4096> bytes{};
    const ssize_t count = ::recv(m_stdioSocket, bytes.data(), bytes.size(), MSG_DONTWAIT);
    if (count < 0 && (errno == EAGAIN || errno == EINTR))
        return;
    if (count <= 0) {
        m_usesReplicationConnection = !m_usesReplicationConnection;
        const QString error = consumeErrorOutput({});
        close(error.isEmpty() ? u"psql has exited"_s : error);
        return;
    }
    m_partialLine.append(bytes.data(), count);
    m_currentResultBytes += count;
    if (m_currentResultBytes > kQueryResultBytesMax) {
        close(u"the result of the query exceeds the size limit"_s);
        return;
    }
    for (qsizetype end = m_partialLine.indexOf('\n'); end >= 0 && m_stdioSocket >= 0;
         end = m_partialLine.indexOf('\n')) {
        const QByteArray line = m_partialLine.left(end);
        m_partialLine.remove(0, end + 1);
        handleOutputLine(line);
    }
}

/// psql prints each query's end marker to standard error as well. The marker shows which of several
/// queued queries an error message belongs to.
QString PsqlSession::consumeErrorOutput(const QByteArray &endMarker)
{
    std::array<char, 4096> bytes{};
    ssize_t count = 0;
    while (m_unconsumedErrorOutput.size() < kQueryResultBytesMax
        && (count = ::read(m_errorPipe.get(), bytes.data(), bytes.size())) > 0)
        m_unconsumedErrorOutput.append(bytes.data(), count);
    const qsizetype end
        = endMarker.isEmpty() ? -1 : m_unconsumedErrorOutput.indexOf(endMarker + '\n');
    const QString text = QString::fromUtf8(
        m_unconsumedErrorOutput.left(end < 0 ? m_unconsumedErrorOutput.size() : end));
    m_unconsumedErrorOutput
        = end < 0 ? QByteArray() : m_unconsumedErrorOutput.mid(end + endMarker.size() + 1);
    // Recognize an error by the prefix "psql:", because the server may translate the word "ERROR".
    // Warnings at the start of a session lack that prefix, so they are ignored.
    static const QRegularExpression form(
        u"^(?:psql:<stdin>:\\d+: (.*)|(psql:.*))$"_s, QRegularExpression::MultilineOption);
    const QRegularExpressionMatch match = form.match(text);
    return match.captured(1) + match.captured(2);
}

void PsqlSession::handleOutputLine(const QByteArray &line)
{
    if (m_pendingQueries.empty() || line != m_pendingQueries.front().endMarker) {
        m_currentResultLines += QString::fromUtf8(line);
        return;
    }
    const PendingQuery pending = std::move(m_pendingQueries.front());
    m_pendingQueries.pop_front();
    m_currentResultBytes = m_partialLine.size();
    const QStringList lines = std::exchange(m_currentResultLines, {});
    const QString error = consumeErrorOutput(pending.endMarker);
    restartQueryTimer();
    pending.onResult(
        error.isEmpty() ? Result<QStringList>(lines) : fail(ErrorCode::System, {}, error));
}

void PsqlSession::close(const QString &why)
{
    m_queryTimer.stop();
    m_socketNotifier.reset();
    m_errorPipe.reset();
    if (m_stdioSocket >= 0)
        ::close(std::exchange(m_stdioSocket, -1));
    // At the end of its input, an idle psql disconnects cleanly. Killing it would make a server
    // with TLS log "Connection reset by peer". If it hangs, the next connection or abort kills it.
    if (m_psqlProcess && !(why.isEmpty() && isIdle())) {
        m_psqlProcess->signalGroup(SIGKILL);
        m_psqlProcess.release()->deleteLater();
    }
    for (const PendingQuery &pending : std::exchange(m_pendingQueries, {})) {
        QMetaObject::invokeMethod(
            this, [pending, why] { pending.onResult(fail(ErrorCode::System, {}, why)); },
            Qt::QueuedConnection);
    }
}

} // namespace clustd::drivers
