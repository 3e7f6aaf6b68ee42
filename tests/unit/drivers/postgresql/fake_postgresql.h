#pragma once

#include "drivers/postgresql/replica/master_probe.h"
#include "drivers/postgresql/sql/replication_queries.h"
#include "drivers/postgresql/sql/sql_session.h"
#include "drivers/processes/process_table.h"

#include <QDir>
#include <QFile>
#include <QRandomGenerator>
#include <QTemporaryDir>

#include <algorithm>
#include <deque>
#include <functional>
#include <utility>
#include <vector>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

/// Stands in for PostgreSQL on one machine: a script replaces the programs, and sessions are
/// answered in memory. Each operation is logged by name when it begins, and a test can hold it
/// there. The local WAL was written in term 1 and ends at position 500.
class FakePostgresql
{
public:
    FakePostgresql()
    {
        QDir().mkpath(path(u"data/pg_wal/archive_status"_s));
        write(u"data/PG_VERSION"_s, "15");
        write(u"data/end"_s, "500");
        write(u"data/standby.signal"_s);
        write(u"pg_hba.conf"_s);
        for (const QString &program :
            {u"postgres"_s, u"psql"_s, u"pg_controldata"_s, u"pg_rewind"_s, u"pg_basebackup"_s})
            write(program, kProgram);
    }

    [[nodiscard]] QString path(const QString &name) const { return m_directory.filePath(name); }
    [[nodiscard]] SqlSession *newSession(QObject *parent)
    {
        return m_sessions.emplace_back(new Session(*this, parent));
    }
    [[nodiscard]] QStringList operations() const { return readLines(u"log"_s); }
    /// The command line of the server that was launched last.
    [[nodiscard]] QString serverArguments() const
    {
        const QStringList launches = readLines(u"arguments"_s);
        return launches.value(launches.size() - 1);
    }
    void clearOperations() const { QFile::remove(path(u"log"_s)); }
    void hold(const QString &operation) const { write(u"hold "_s + operation); }
    /// Lets @p operation finish. A held query is answered before this function returns.
    void release(const QString &operation) const
    {
        QFile::remove(path(u"hold "_s + operation));
        for (Session *session : m_sessions)
            session->deliverResults();
    }
    [[nodiscard]] bool isAnyProgramRunning() const
    {
        const QStringList pids = readLines(u"pids"_s);
        return std::any_of(pids.begin(), pids.end(), [](const QString &pid) {
            const auto process = readProcess(pid.toInt());
            return process && !process->isDead();
        });
    }
    /// Appends @p text to a file, and makes the file executable.
    void write(const QString &name, const QByteArray &text = {}) const
    {
        QFile file(path(name));
        if (!file.open(QIODevice::Append) || file.write(text) != text.size())
            qFatal("cannot write %s", qPrintable(file.fileName()));
        file.setPermissions(QFile::ReadOwner | QFile::WriteOwner | QFile::ExeOwner);
    }
    /// From now on, queries wait for deliverRandomReply().
    void deferReplies() { m_areRepliesDeferred = true; }
    [[nodiscard]] bool hasPendingQuery() const
    {
        return !std::ranges::all_of(m_sessions, &Session::isIdle);
    }
    /// Answers the oldest query of a session that @p random chooses.
    void deliverRandomReply(QRandomGenerator &random) const
    {
        std::vector<Session *> busy = m_sessions;
        std::erase_if(busy, [](const Session *session) { return session->isIdle(); });
        if (!busy.empty())
            busy.at(random.generate() % busy.size())->deliverNext();
    }

    /// If set, it may replace the rows of any reply.
    std::function<std::optional<QString>(const QString &sql)> overrideReply;
    QString localSessionError; ///< If set, every query to the local server fails with it.
    quint64 masterWalEnd = 1000;
    QString masterHistory = u"1@100"_s;
    QString followedHost; ///< The host from which the local server streams; empty if none.
    QByteArray lateWalEnd; ///< If set, the WAL grows to this position as the stream ends.
    std::function<bool()> areAllReplicasStreaming;

private:
    static constexpr auto kProgram = R"sh(#!/bin/sh
cd "${0%/*}" && echo $$ >>pids || exit
begin() { echo "$1" >>log; while [ -e "hold $1" ]; do sleep 0.02; done; }
case "${0##*/} $*" in
'postgres -C'*) ;;
'postgres --single'*) begin inspect; echo '"clustd:true::"' ;;
postgres*)
    trap 'begin shutdown; exit' INT
    trap '' HUP
    echo "$*" >>arguments
    begin launch
    [ ! -e broken ] || exit 1
    printf '%s\n' $$ - - 5432 "$PWD" - - ready >data/postmaster.pid
    while :; do sleep 0.1; done ;;
pg_controldata*)
    # Monitoring also runs this program, at any time after the first launch.
    [ -e data/postmaster.pid ] || begin 'read pg_control'
    state=$(cat data/state 2>/dev/null || echo in archive recovery)
    printf '%s\n' 'Database system identifier: 7' "Database cluster state: $state" \
        "Latest checkpoint's TimeLineID: 1" 'Bytes per WAL segment: 16777216' ;;
pg_rewind*--dry-run) begin 'dry run'; echo 'servers diverged at WAL location 0/190' ;;
pg_rewind*) begin rewind; echo 400 >data/end ;;
pg_basebackup*)
    begin 'base backup'
    mkdir -p "$2/pg_tblspc" "$2/pg_wal/archive_status" &&
        echo 15 >"$2/PG_VERSION" && echo 400 >"$2/end" ;;
esac
)sh";

    struct Reply
    {
        QString operation; ///< Empty for a monitoring query, which is not logged.
        QStringList rows = {};
    };

    class Session final : public SqlSession
    {
    public:
        Session(FakePostgresql &server, QObject *parent)
            : SqlSession(parent)
            , m_server(server)
        {
        }
        void setPsqlCommand(const ChildSpec &spec) override
        {
            if (std::exchange(m_conninfo, spec.argv.last()) != spec.argv.last())
                close(u"the server has changed"_s);
        }
        void runQuery(const QString &sql, Duration /*timeout*/, RowsCallback then) override
        {
            Reply reply = m_server.execute(sql);
            if (const auto row
                = m_server.overrideReply ? m_server.overrideReply(sql) : std::nullopt)
                reply.rows = QStringList{*row};
            if (qobject_cast<MasterProbe *>(parent()) != nullptr)
                reply.operation.clear();
            if (!reply.operation.isEmpty())
                m_server.write(u"log"_s, reply.operation.toUtf8() + '\n');
            m_pending.emplace_back(reply, std::move(then));
            QMetaObject::invokeMethod(
                this, [this] { deliverResults(); }, Qt::QueuedConnection);
        }
        [[nodiscard]] bool isIdle() const override { return m_pending.empty(); }
        void close(const QString &why) override
        {
            if (m_conninfo.startsWith(u"host='/"))
                m_server.followedHost.clear();
            for (const auto &query : std::exchange(m_pending, {}))
                QMetaObject::invokeMethod(
                    this, [query, why] { query.second(fail(ErrorCode::System, {}, why)); },
                    Qt::QueuedConnection);
        }
        void deliverResults()
        {
            while (!isIdle() && !m_server.m_areRepliesDeferred
                && !QFile::exists(m_server.path(u"hold "_s + m_pending.front().first.operation)))
                deliverNext();
        }
        void deliverNext()
        {
            auto [reply, then] = std::move(m_pending.front());
            m_pending.pop_front();
            // The real query takes a lock, so it sees what the previous caller has done.
            if (reply.operation == u"ask to restart")
                reply.rows += m_server.areAllReplicasStreaming() ? u"t"_s : u"f"_s;
            if (m_conninfo.startsWith(u"host='/") && !m_server.localSessionError.isEmpty())
                return then(fail(ErrorCode::System, {}, m_server.localSessionError));
            then(reply.rows);
        }

    private:
        FakePostgresql &m_server;
        QString m_conninfo;
        std::deque<std::pair<Reply, RowsCallback>> m_pending;
    };

    Reply execute(const QString &sql)
    {
        const QString isReplica = QFile::exists(path(u"data/standby.signal"_s)) ? u"t"_s : u"f"_s;
        const QString end = readLines(u"data/end"_s).value(0);
        if (sql == queries::localWalState().sql)
            return {u"read position"_s, {u"%1|%2|%2|1@100|f"_s.arg(isReplica, end)}};
        if (sql == queries::masterServerState().sql)
            return {u"query master"_s, {masterHistory + u"|t|7|%1|15"_s.arg(masterWalEnd)}};
        if (sql == queries::isReadyAsRewindSource().sql)
            return {u"await checkpoint"_s, {u"t"_s}};
        if (sql == queries::sourceFiles().sql)
            return {{}, {u"1000"_s, u"end"_s}};
        if (sql == queries::tablespaceLayout().sql)
            return {u"read tablespaces"_s, {u"PG_15_1"_s, u"1000|"_s}};
        if (sql.endsWith(queries::isInRecovery().sql))
            return {u"await promotion"_s, {isReplica}};
        if (sql.endsWith(queries::tenureStartPosition().sql))
            return {u"read history"_s, {end + u"|2|1@100"_s}};
        if (sql.contains(u"ALTER ROLE") && !sql.contains(u"PASSWORD"))
            return {u"store history"_s};
        if (sql.contains(u"pg_try_advisory_xact_lock"))
            return {u"ask to restart"_s};
        if (sql.contains(u"pg_promote")) {
            QFile::remove(path(u"data/standby.signal"_s));
            return {u"promote"_s};
        }
        if (sql == queries::doSettingsMatch({{u"primary_conninfo"_s, {}}}).sql)
            return {{}, {followedHost.isEmpty() ? u"t"_s : u"f"_s}};
        if (sql == queries::hasWalReceiver().sql)
            return {{}, {followedHost.isEmpty() ? u"f"_s : u"t"_s}};
        if (sql.contains(u"SET primary_conninfo")) {
            if (!lateWalEnd.isEmpty() && QFile::remove(path(u"data/end"_s)))
                write(u"data/end"_s, std::exchange(lateWalEnd, {}));
            followedHost = sql.section(u"host="_s, 1).section(u' ', 0, 0);
            return {u"follow"_s};
        }
        return {};
    }
    [[nodiscard]] QStringList readLines(const QString &name) const
    {
        QFile file(path(name));
        return file.open(QIODevice::ReadOnly)
            ? QString::fromUtf8(file.readAll()).split(u'\n', Qt::SkipEmptyParts)
            : QStringList();
    }

    QTemporaryDir m_directory;
    std::vector<Session *> m_sessions;
    bool m_areRepliesDeferred = false;
};

} // namespace clustd::drivers
