#pragma once

#include "config/config_loader.h"
#include "drivers/contract/driver.h"
#include "guard/fence_run.h"
#include "unit/config/sample_config.h"
#include "util/clock.h"

#include <QTemporaryDir>
#include <QTest>

#include <memory>
#include <optional>

namespace clustd::drivers {

/// One driver from the text of a file, and its actions one by one.
class DriverByHand
{
public:
    /// @param yaml what stands behind `drivers: [`
    [[nodiscard]] config::Loaded read(const QByteArray &yaml) const
    {
        return config::parseConfig(config::kSample + "drivers: [" + yaml + "]\n",
            folder.filePath(QStringLiteral("c.yml")));
    }
    /// Empty, or what is wrong with @p yaml.
    [[nodiscard]] QString make(const QByteArray &yaml)
    {
        const config::Loaded loaded = read(yaml);
        if (!loaded.config)
            return loaded.faultText();
        scope = {QStringLiteral("test"), QStringLiteral("n1"), folder.path(), false, {}};
        config = loaded.config->drivers.front();
        driver = config.type->make(config, scope);
        QObject::connect(driver.get(), &Driver::output, driver.get(),
            [this](const QString &line) { output += line; });
        QObject::connect(driver.get(), &Driver::alarmed, driver.get(),
            [this](const QString &code, const clustd::control::AlarmMessage &text) {
                alarms[code] = text.text();
            });
        return {};
    }

    /// "ok", or why not and, behind a bar, what was printed; nothing after twenty seconds.
    template <typename Begin> QString await(Begin begin)
    {
        std::optional<Outcome> outcome;
        begin([&outcome](const Outcome &how) { outcome = how; });
        if (outcome)
            return QStringLiteral("answered from inside the call");
        if (!QTest::qWaitFor([&outcome] { return outcome.has_value(); }, 20000))
            return QStringLiteral("no answer");
        if (outcome->isOk)
            return QStringLiteral("ok");
        return outcome->output.isEmpty() ? outcome->why
                                         : outcome->why + QStringLiteral(" | ") + outcome->output;
    }
    QString start()
    {
        return await([this](auto done) { driver->start(activation, done); });
    }
    QString stop()
    {
        return await([this](auto done) { driver->stop(activation, done); });
    }
    QString check()
    {
        return await([this](auto done) { driver->check(activation, done); });
    }
    QString fence(Duration within)
    {
        return await([&](auto done) { driver->fence(activation, within, within, done); });
    }

    /// Carries out its part of the guard's plan, as the guard does where the daemon is dead.
    [[nodiscard]] bool fenceAlone()
    {
        driver.reset();
        guard::FencePlan plan;
        if (!config.type->addFence(plan, config, scope, activation))
            return false;
        guard::FenceRun run;
        run.begin(plan, {}, clusterNow() + std::chrono::seconds(10), clusterNow());
        auto state = run.state();
        const bool isOver = QTest::qWaitFor(
            [&] {
                state = run.advance(run.reapChildren(), clusterNow());
                return state != guard::FenceRun::State::Running;
            },
            20000);
        return isOver && state == guard::FenceRun::State::Stopped;
    }
    [[nodiscard]] QByteArray planText() const
    {
        guard::FencePlan plan;
        QByteArray bytes(guard::FencePlan::kMaxEncodedBytes, Qt::Uninitialized);
        if (!config.type->addFence(plan, config, scope, activation))
            return "does not fit";
        const auto size = plan.encode(std::as_writable_bytes(
            std::span(bytes.data(), static_cast<std::size_t>(bytes.size()))));
        return bytes.left(static_cast<qsizetype>(size));
    }

    QTemporaryDir folder;
    ProcessScope scope;
    DriverConfig config;
    Activation activation{Term{7}, QStringLiteral("n1"), QStringLiteral("n1"),
        QStringLiteral("test"), QStringLiteral("elected"), clusterNow() + std::chrono::hours(1)};
    QStringList output;
    std::map<QString, QString> alarms; ///< The latest text of each code.
    std::unique_ptr<Driver> driver;
};

} // namespace clustd::drivers
