#pragma once

#include "mastership/services.h"

#include <QStringList>

namespace clustd::test {

/// Notes what is asked of it; the test says what comes of it.
class FakeServices : public mastership::Services
{
public:
    void cleanUp() override { asked += QStringLiteral("clean up"); }
    void carryOut(
        const election::ServiceCommand &command, const mastership::Masters &masters) override
    {
        asked
            += QStringLiteral("%1 %2 %3 %4 %5")
                   .arg(int(command.kind))
                   .arg(command.token.value())
                   .arg(QString::fromStdString(command.reason), masters.present, masters.previous);
        deadline = command.deadline;
    }
    void moveDeadline(const election::DeadlineMoved &moved) override { deadline = moved.deadline; }
    void restart(const std::vector<std::string> &drivers) override
    {
        for (const std::string &driver : drivers)
            asked += QStringLiteral("restart ") + QString::fromStdString(driver);
    }
    Result<void> reconfigure(const std::vector<drivers::DriverConfig> &drivers) override
    {
        asked += QStringLiteral("%1 drivers").arg(drivers.size());
        return {};
    }
    void stopAgain() override { asked += QStringLiteral("stop again"); }
    void tell(const drivers::DriverOrder &order) override
    {
        if (const auto *pause = std::get_if<drivers::Pause>(&order))
            asked += pause->isOn ? QStringLiteral("pause") : QStringLiteral("resume");
        else if (const auto *topology = std::get_if<drivers::Topology>(&order))
            asked += QStringLiteral("follow %1 at %2 of %3, alone since %4")
                         .arg(topology->master, topology->host, topology->machines.join(u' '))
                         .arg(topology->reportApprovedForCommitAlone);
        else if (const auto *rule = std::get_if<drivers::CommitRule>(&order))
            commitRule = *rule;
        else if (const auto *read = std::get_if<drivers::ReadData>(&order))
            deadline = read->askedAt;
        else if (std::holds_alternative<drivers::PrepareStop>(order))
            Q_EMIT said(drivers::ReadyToStop{});
        else
            asked += QStringLiteral("rebuild");
    }
    void examineFresh(const std::vector<drivers::DriverConfig> &drivers) override
    {
        asked += QStringLiteral("examine %1").arg(drivers.size());
    }
    [[nodiscard]] std::vector<control::DriverRow> drivers() const override { return rows; }
    [[nodiscard]] bool isActive() const override { return false; }

    QStringList asked;
    Instant deadline{};
    drivers::CommitRule commitRule;
    std::vector<control::DriverRow> rows;
};

/// Drivers that do at once what they are told.
class PromptServices final : public FakeServices
{
public:
    void cleanUp() override { report(mastership::CleanUpEnded{true, {}}); }
    void carryOut(
        const election::ServiceCommand &command, const mastership::Masters & /*masters*/) override
    {
        using Kind = election::ServiceCommand::Kind;
        m_isActive = command.kind == Kind::Start || (m_isActive && command.kind == Kind::Reassert);
        if (command.kind == Kind::Start)
            report(mastership::ServiceStarted{command.token});
        else if (command.kind != Kind::Reassert)
            report(mastership::ServiceEnded{command.token});
    }
    void tell(const drivers::DriverOrder &order) override
    {
        if (const auto *request = std::get_if<drivers::AwaitPreflight>(&order))
            report(drivers::PreflightFinished{request->askedAt});
        else
            FakeServices::tell(order);
    }
    [[nodiscard]] bool isActive() const override { return m_isActive; }

private:
    void report(const drivers::News &what)
    {
        QMetaObject::invokeMethod(
            this, [this, what] { Q_EMIT said(what); }, Qt::QueuedConnection);
    }

    bool m_isActive = false;
};

} // namespace clustd::test
