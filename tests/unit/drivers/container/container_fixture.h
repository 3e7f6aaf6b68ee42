#pragma once

#include "drivers/chain/machine_examination.h"
#include "drivers/processes/process_table.h"
#include "unit/drivers/driver_by_hand.h"
#include "util/threads.h"

#include <QDir>
#include <QFile>
#include <QProcess>

#include <csignal>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

/// A container driver whose Docker and Compose are the script `docker` in this directory.
class ContainerFixture
{
protected:
    std::unique_ptr<DriverByHand> m_hand;
    QByteArray m_path;

    [[nodiscard]] QString path(const QString &name) const { return m_hand->folder.filePath(name); }
    void write(const QString &name, const QByteArray &text = {}) const
    {
        QFile file(path(name));
        QVERIFY(file.open(QIODevice::WriteOnly));
        file.write(text);
    }
    [[nodiscard]] QByteArray read(const QString &name) const
    {
        QFile file(path(name));
        return file.open(QIODevice::ReadOnly) ? file.readAll().trimmed() : QByteArray();
    }
    /// As `docker create` leaves it.
    void create(const QString &name, const QByteArray &policy, const QByteArray &project = {}) const
    {
        QVERIFY(QDir(path(u"all"_s)).mkpath(name));
        for (const auto &[file, text] :
            {std::pair("exit", QByteArray("0")), std::pair("health", QByteArray()),
                std::pair("policy", policy), std::pair("project", project)})
            write(u"all/%1/%2"_s.arg(name, QLatin1StringView(file)), text);
    }
    [[nodiscard]] pid_t pidOf(const QString &name) const
    {
        return read(u"all/%1/pid"_s.arg(name)).toInt();
    }
    [[nodiscard]] bool isRunning(const QString &name) const
    {
        const std::optional<Process> process = readProcess(pidOf(name));
        return process && !process->isDead();
    }
    /// Its folder, and the driver.
    void makeProject(const QByteArray &name)
    {
        QVERIFY(QDir().mkpath(path(u"folder"_s)));
        write(u"folder/name"_s, name);
        QCOMPARE(m_hand->make(
                     "{name: web, type: container, compose: " + path(u"folder"_s).toUtf8() + "}"),
            QString());
    }
    [[nodiscard]] QString lacking() const
    {
        return lackingFor({m_hand->config}, m_hand->driver->scope()).what.text();
    }
    void byHand(const QString &verb, const QString &name) const
    {
        QCOMPARE(QProcess::execute(path(u"docker"_s), {verb, name}), 0);
    }
    void makeBot(const QByteArray &policy, const QByteArray &keys = {})
    {
        create(u"bot"_s, policy);
        const QString fault
            = m_hand->make("{name: web, type: container, container: bot" + keys + "}");
        QVERIFY2(fault.isEmpty(), qPrintable(fault));
    }

    void setUp()
    {
        m_hand = std::make_unique<DriverByHand>();
        m_path = qgetenv("PATH");
        QVERIFY(QDir().mkpath(path(u"all"_s)));
        for (const QString &name : {u"docker"_s, u"docker-compose"_s})
            QVERIFY(QFile::copy(QStringLiteral(CLUSTD_FAKE_DOCKER), path(name)));
        qputenv("DOCKER_HOST", "unix://" + path(u"socket"_s).toLocal8Bit());
        qputenv("PATH", m_hand->folder.path().toLocal8Bit() + ':' + m_path);
    }

    void tearDown()
    {
        const QStringList all = QDir(path(u"all"_s)).entryList(QDir::Dirs | QDir::NoDotAndDotDot);
        for (const QString &name : all) {
            if (pidOf(name) > 0)
                ::kill(pidOf(name), SIGKILL);
        }
        m_hand.reset();
        // UpdateWatch's worker must not reach the next test's Docker. Its thread also deletes its
        // last objects only if it ends before the application.
        ThreadPool::shared().waitForDone();
        qputenv("PATH", m_path);
    }
};

} // namespace clustd::drivers
