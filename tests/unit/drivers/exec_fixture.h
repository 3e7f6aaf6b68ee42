#pragma once

#include "drivers/chain/machine_drivers.h"
#include "drivers/contract/builtin_types.h"
#include "drivers/driver_factory.h"
#include "drivers/exec/exec_settings.h"

#include <QFile>
#include <QTemporaryDir>
#include <QTest>

namespace clustd::drivers {

/// A chain of exec drivers on real processes, in a folder of its own. Whatever a script appends to
/// $LOG (with `say WORD`) is read back with log().
class ExecFixture
{
public:
    /// A driver that a test may still change.
    struct Added : DriverConfig
    {
        ExecSettings exec;
    };

    /// Adds a driver of the three shell scripts; an empty check is none.
    Added &add(
        const QString &name, const QString &start, const QString &stop, const QString &check = {})
    {
        Added &driver = common(name);
        driver.exec.start = shell(start);
        driver.exec.stop = shell(stop);
        if (!check.isEmpty())
            driver.exec.check.command = shell(check);
        return driver;
    }
    Added &addRun(const QString &name, const QString &script, const QString &check = {})
    {
        Added &driver = common(name);
        driver.exec.run = shell(script);
        if (!check.isEmpty())
            driver.exec.check.command = shell(check);
        return driver;
    }

    /// Makes the chain; what has been added before is in it.
    void make()
    {
        chain = std::make_unique<MachineDrivers>(makeDrivers(configs(), scope()), clock);
        QObject::connect(chain.get(), &MachineDrivers::said, chain.get(),
            [this](const News &news) { note(news); });
        QObject::connect(chain.get(), &MachineDrivers::output, chain.get(),
            [this](const QString &driver, const QString &line) {
                printed += driver + QStringLiteral(": ") + line;
            });
    }

    void note(const News &news)
    {
        const auto add = [this](const char *what, Term token) {
            said += QStringLiteral("%1(%2)").arg(QLatin1StringView(what)).arg(token.value());
        };
        if (const auto *up = newsOf<ServiceStarted>(news))
            add("started", up->token);
        else if (const auto *down = newsOf<ServiceEnded>(news))
            add("stopped", down->token);
        else if (const auto *stuck = newsOf<ServiceNotStopped>(news))
            add("stopFailed", stuck->token);
        else if (const auto *failed = newsOf<DriverFailed>(news))
            said += QStringLiteral("failed: ") + QString::fromStdString(failed->why);
        else if (const auto *well = newsOf<DriverRecovered>(news))
            said += QStringLiteral("well ") + QString::fromStdString(well->driver);
        else if (const auto *clean = newsOf<CleanUpEnded>(news))
            said += clean->isClean ? QStringLiteral("right") : QStringLiteral("not right");
    }

    [[nodiscard]] std::vector<DriverConfig> configs() const
    {
        std::vector<DriverConfig> result;
        for (const Added &driver : added) {
            result.push_back(driver);
            result.back().own = Settings(driver.exec);
        }
        return result;
    }

    [[nodiscard]] ProcessScope scope() const
    {
        return {QStringLiteral("test"), QStringLiteral("n1"), folder.path(), usesCgroups,
            workingFolder};
    }
    [[nodiscard]] static Activation activation(std::uint64_t token)
    {
        Activation activation{Term{token}, QStringLiteral("n1"), QStringLiteral("n1"),
            QStringLiteral("test"), QStringLiteral("elected"), {}};
        activation.previousMaster = QStringLiteral("n2");
        return activation;
    }

    /// Whether the chain said it within ten seconds.
    [[nodiscard]] bool hears(const QString &what)
    {
        return QTest::qWaitFor([&] { return said.contains(what); }, 10000);
    }
    [[nodiscard]] bool starts(std::uint64_t token = 1)
    {
        if (!chain)
            make();
        chain->activate(activation(token));
        return hears(QStringLiteral("started(%1)").arg(token));
    }
    [[nodiscard]] bool stops(std::uint64_t token = 1)
    {
        chain->stop(Term{token}, QStringLiteral("test ends"));
        return hears(QStringLiteral("stopped(%1)").arg(token));
    }
    [[nodiscard]] bool fences(Duration within, std::uint64_t token = 1)
    {
        chain->fence(Term{token}, QStringLiteral("lease lost"), within);
        return hears(QStringLiteral("stopped(%1)").arg(token));
    }

    /// Words that the scripts have said so far.
    [[nodiscard]] QStringList log() const
    {
        QFile file(folder.filePath(QStringLiteral("log")));
        if (!file.open(QIODevice::ReadOnly))
            return {};
        return QString::fromUtf8(file.readAll()).split(u'\n', Qt::SkipEmptyParts);
    }
    [[nodiscard]] bool logs(const QString &word) const
    {
        return QTest::qWaitFor([&] { return log().contains(word); }, 10000);
    }
    /// The number that a script has said as "pid NAME NUMBER"; 0 if it has not.
    [[nodiscard]] pid_t pidOf(const QString &name) const
    {
        const QString head = QStringLiteral("pid %1 ").arg(name);
        for (const QString &line : log()) {
            if (line.startsWith(head) && line.size() > head.size())
                return line.mid(head.size()).toInt();
        }
        return 0;
    }
    [[nodiscard]] bool isAlive(const QString &name) const
    {
        const pid_t pid = pidOf(name);
        QFile stat(QStringLiteral("/proc/%1/stat").arg(pid));
        return pid > 0 && stat.open(QIODevice::ReadOnly) && !stat.readAll().contains(") Z ");
    }

    QTemporaryDir folder;
    bool usesCgroups = true;
    QString workingFolder; ///< Of the commands
    SystemClock clock;
    std::vector<Added> added;
    std::unique_ptr<MachineDrivers> chain;
    QStringList said;
    QStringList printed;

private:
    Added &common(const QString &name)
    {
        added.reserve(16);
        Added &driver = added.emplace_back();
        driver.name = name;
        driver.type = execType();
        driver.retries = 0;
        driver.checkInterval = std::chrono::milliseconds(20);
        driver.exec.env = {{QStringLiteral("LOG"), folder.filePath(QStringLiteral("log"))},
            {QStringLiteral("DIR"), folder.path()}};
        return driver;
    }
    static Command shell(const QString &script)
    {
        return {{QStringLiteral("/bin/sh"), QStringLiteral("-c"),
            QStringLiteral("say() { echo \"$*\" >> \"$LOG\"; }; ") + script}};
    }
};

} // namespace clustd::drivers
