#pragma once

#include "support/daemon_cluster.h"
#include "support/free_ports.h"

#include <QFile>
#include <QJsonArray>
#include <QJsonDocument>
#include <QTest>

#include <signal.h>
#include <sys/prctl.h>
#include <unistd.h>

namespace clustd::test {

using namespace Qt::Literals::StringLiterals;

/// Machines on the loopback, each with a folder of its own in which nothing is yet.
class EmptyHosts
{
public:
    explicit EmptyHosts(int count)
        : m_ports(freePorts(count))
        , m_daemons(std::size_t(count))
    {
    }
    ~EmptyHosts()
    {
        for (int i = 0; i < int(m_daemons.size()); ++i)
            stop(i);
    }
    EmptyHosts(const EmptyHosts &) = delete;
    EmptyHosts &operator=(const EmptyHosts &) = delete;

    [[nodiscard]] QString id(int i) const { return u"cm-%1"_s.arg(i + 1); }
    [[nodiscard]] QString member(int i) const
    {
        return u"%1=127.0.0.%2:%3"_s.arg(id(i)).arg(i + 1).arg(m_ports[i]);
    }
    [[nodiscard]] QString file(int i) const
    {
        return m_folder.filePath(id(i) + u"/etc/config.yml"_s);
    }
    [[nodiscard]] QByteArray contents(int i, const QString &suffix = {}) const
    {
        QFile file(this->file(i) + suffix);
        return file.open(QIODevice::ReadOnly) ? file.readAll() : QByteArray();
    }

    CommandResult clustd(int i, const QStringList &words, const QByteArray &input = {}) const
    {
        return clustdAs(id(i), i, words, input);
    }

    /// On machine @p i, which takes itself for @p id.
    CommandResult clustdAs(
        const QString &id, int i, const QStringList &words, const QByteArray &input = {}) const
    {
        QProcess process;
        launch(process, id, i, words);
        process.write(input);
        process.closeWriteChannel();
        if (!process.waitForFinished(kWait))
            return {};
        return {
            process.exitCode(), process.readAllStandardOutput(), process.readAllStandardError()};
    }

    /// `clustd init` on a terminal, where one of @p answers is typed after each question. All
    /// output is in `out`.
    CommandResult initOnTerminal(int i, const QList<QByteArray> &answers) const
    {
        QProcess process;
        process.setProcessEnvironment(environment(id(i), i));
        process.start(u"script"_s,
            {u"-qec"_s,
                QStringLiteral(CLUSTD_PROGRAM) + u" init --no-start --address "_s + member(i),
                u"/dev/null"_s});
        QByteArray out;
        for (const QByteArray &answer : answers) {
            while (!out.endsWith(": ") && process.waitForReadyRead(kWait))
                out += process.readAllStandardOutput();
            out += '\n';
            process.write(answer);
        }
        if (!process.waitForFinished(kWait))
            return {};
        return {process.exitCode(), out + process.readAllStandardOutput(), {}};
    }

    /// A program that takes the place of ssh, for --ssh.
    [[nodiscard]] QString ssh() const
    {
        QFile script(m_folder.filePath(u"ssh"_s));
        if (script.open(QIODevice::WriteOnly))
            script.write(
                "export CLUSTD_ID=cm-${1##*.} PATH=$(dirname " CLUSTD_PROGRAM "):$PATH\n"
                "exec sh -c \"$(echo \"$2\" | sed \"s,/cm-./etc/,/$CLUSTD_ID/etc/,\")\"\n");
        return u"sh "_s + script.fileName();
    }

    void start(int i)
    {
        auto daemon = std::make_unique<QProcess>();
        daemon->setProcessChannelMode(QProcess::ForwardedChannels);
        launch(*daemon, id(i), i, {u"run"_s});
        QVERIFY(daemon->waitForStarted());
        m_daemons[std::size_t(i)] = std::move(daemon);
        QTRY_COMPARE_WITH_TIMEOUT(clustd(i, {u"events"_s}).code, 0, kWait);
    }

    void stop(int i)
    {
        const std::unique_ptr<QProcess> daemon = std::exchange(m_daemons[std::size_t(i)], nullptr);
        if (!daemon)
            return;
        daemon->terminate();
        if (!daemon->waitForFinished(kWait))
            daemon->kill();
    }

    /// What `clustd invite` on machine 0 prints for each of the others.
    [[nodiscard]] QList<QStringList> invite(const QStringList &whom = {}) const
    {
        const CommandResult result = clustd(0, QStringList{u"invite"_s, u"--json"_s} + whom);
        if (result.code != 0)
            qWarning("%s", result.err.constData());
        QList<QStringList> lines;
        const QJsonArray items = result.json()[u"invitations"_s].toArray();
        for (const QJsonValue one : items)
            lines += one[u"command"_s].toString().split(u' ').sliced(1);
        return lines;
    }

private:
    QProcessEnvironment environment(const QString &id, int i) const
    {
        QProcessEnvironment environment = QProcessEnvironment::systemEnvironment();
        environment.insert(u"CLUSTD_ID"_s, id);
        environment.insert(u"CLUSTD_CONFIG"_s, file(i));
        return environment;
    }

    void launch(QProcess &process, const QString &id, int i, const QStringList &words) const
    {
        process.setProcessEnvironment(environment(id, i));
        process.setChildProcessModifier([test = ::getpid()] {
            ::prctl(PR_SET_PDEATHSIG, SIGTERM);
            if (::getppid() != test)
                ::_exit(1);
        });
        process.start(QStringLiteral(CLUSTD_PROGRAM), words);
    }

    QTemporaryDir m_folder;
    QList<quint16> m_ports;
    std::vector<std::unique_ptr<QProcess>> m_daemons;
};

} // namespace clustd::test
