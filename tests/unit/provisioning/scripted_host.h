#pragma once

#include "config/config_loader.h"
#include "provisioning/daemon_access.h"
#include "provisioning/membership.h"
#include "storage/state_file.h"

#include <QFile>
#include <QTemporaryDir>
#include <QTest>

#include <functional>

namespace clustd::test {

using namespace Qt::Literals::StringLiterals;

/// A daemon whose answers the test supplies. Requests without a script succeed.
class ScriptedDaemon : public provisioning::DaemonAccess
{
public:
    bool isRunning() override { return runs; }

    Answer sendRequest(const QUrl &, const QString &method, const QCborMap &params,
        std::chrono::milliseconds) override
    {
        if (!runs)
            return error(u"unreachable"_s);
        if (method == u"get_cluster")
            return control::toCbor(cluster);
        if (!params.value(u"dry_run"_s).toBool())
            orders += method;
        return script.contains(method) ? script[method](params) : QCborMap();
    }

    Result<void> stopDaemon() override
    {
        if (std::exchange(runs, false))
            orders += u"stop"_s;
        return {};
    }

    [[nodiscard]] static Answer error(const QString &code)
    {
        return std::unexpected(wire::ResponseError{code, u"scripted "_s + code, {}});
    }

    bool runs = true;
    control::ClusterStatus cluster;
    QHash<QString, std::function<Answer(const QCborMap &)>> script;
    QStringList orders; ///< The requests that were meant to change something
};

/// A host in a temporary directory: the machine `a` of the cluster a, b, c.
class ScriptedHost
{
public:
    explicit ScriptedHost(const QByteArray &more = {})
    {
        write(u"config.yml"_s, yaml() + more);
        daemon.cluster.self = u"a"_s;
    }

    [[nodiscard]] static QByteArray yaml()
    {
        return "state_dir: state\n"
               "cluster:\n"
               "  id: a\n"
               "  secret: 'PhYl3mXo0n8Zr1tq7VwK2dBf9sCj5uGe4aHi6yLpNkM'\n"
               "  failover_within: 500ms\n"
               "  machines:\n"
               "    - {uri: 'ws://127.0.0.1:3001', id: a}\n"
               "    - {uri: 'ws://127.0.0.2:3001', id: b}\n"
               "    - {uri: 'ws://127.0.0.3:3001', id: c}\n";
    }

    [[nodiscard]] QString path(const QString &name) const { return m_directory.filePath(name); }
    [[nodiscard]] QString file() const { return path(u"config.yml"_s); }

    [[nodiscard]] config::Config config() const
    {
        const config::Loaded loaded = config::loadConfig(file());
        if (!loaded.config)
            qFatal("%s", qPrintable(loaded.faultText()));
        return *loaded.config;
    }

    void write(const QString &name, const QByteArray &bytes) const
    {
        QFile file(path(name));
        QVERIFY(file.open(QIODevice::WriteOnly));
        QVERIFY(file.setPermissions(QFile::ReadOwner | QFile::WriteOwner | QFile::ExeOwner));
        QCOMPARE(file.write(bytes), bytes.size());
    }

    [[nodiscard]] QByteArray read(const QString &name) const
    {
        QFile file(path(name));
        return file.open(QIODevice::ReadOnly) ? file.readAll() : QByteArray();
    }

    /// Every file with its contents.
    [[nodiscard]] QMap<QString, QByteArray> files() const
    {
        QMap<QString, QByteArray> all;
        for (const QString &directory : {u"./"_s, u"state/"_s}) {
            for (const QString &name : QDir(path(directory)).entryList(QDir::Files | QDir::Hidden))
                all[directory + name] = read(directory + name);
        }
        return all;
    }

    /// Stores a vote with this voter set, and a join key.
    void storeVoters(const std::vector<const char *> &ids, const char *votedFor = "a") const
    {
        std::vector<election::Member> members;
        members.reserve(ids.size());
        for (const char *id : ids)
            members.push_back({NodeId(id)});
        election::DurableState state = election::firstState(NodeId("a"));
        state.votedFor = {NodeId(votedFor), Incarnation{1}};
        state.set = std::make_shared<election::VoterSet>(state.set->epoch(), members);
        QVERIFY(provisioning::writeStateFile(
            config(), "vote", storage::formatState({"clustd", NodeId("a")}, state)));
        QVERIFY(provisioning::joinKeyOf(config()));
    }

    ScriptedDaemon daemon;

private:
    QTemporaryDir m_directory;
};

/// Takes the place of systemctl while it exists, and records the calls.
class FakeSystemctl
{
public:
    FakeSystemctl()
    {
        m_host.write(
            u"systemctl"_s, "#!/bin/sh\necho \"$@\" >>\"$0.calls\"\n[ ! -s \"$0.fails\" ]\n");
        qputenv("PATH", QFile::encodeName(m_host.path({})) + ':' + m_path);
    }
    ~FakeSystemctl() { qputenv("PATH", m_path); }
    Q_DISABLE_COPY_MOVE(FakeSystemctl)

    void setFails(bool fails) const { m_host.write(u"systemctl.fails"_s, fails ? "yes" : ""); }
    [[nodiscard]] QByteArray calls() const { return m_host.read(u"systemctl.calls"_s); }

private:
    const QByteArray m_path = qgetenv("PATH");
    ScriptedHost m_host;
};

} // namespace clustd::test
