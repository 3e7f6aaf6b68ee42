#include "drivers/pgbouncer/pgbouncer_provisioning.h"

#include "drivers/contract/type_provisioning.h"
#include "drivers/pgbouncer/admin_console.h"
#include "drivers/processes/tool_run.h"

#include <QEventLoop>

#include <chrono>

namespace clustd::drivers {
namespace {

using namespace Qt::Literals::StringLiterals;

constexpr Duration kFinalResumeTimeout = std::chrono::seconds(10);

/// Returns the first error, or an empty string if the PgBouncer at @p connection serves clients.
QString resumeAndWait(const PgbouncerSettings &settings, const QString &connection)
{
    for (const QString &argument : pauseArguments(settings)) {
        QString error;
        QEventLoop loop;
        ToolRun psql;
        psql.start(adminConsoleCommand(settings, connection, {u"RESUME"_s + argument}), u"psql"_s,
            kFinalResumeTimeout, [&](const Result<QStringList> &reply) {
                if (!reply)
                    error = reply.error().text();
                loop.quit();
            });
        loop.exec();
        if (!error.isEmpty() && !meansNotPaused(error))
            return error;
    }
    return {};
}

class PgbouncerProvisioning final : public TypeProvisioning
{
public:
    [[nodiscard]] QString handBackEffect(const DriverConfig & /*driver*/) const override
    {
        return u"makes its clients wait until the database runs again"_s;
    }

    /// A pooler that is down does not make this fail, because a restart ends its pause.
    [[nodiscard]] Result<QString> handServiceBackToOs(
        const DriverConfig &driver, const HandBackContext &context) const override
    {
        const auto &settings = driver.own.as<PgbouncerSettings>();
        QStringList problems;
        bool isRejected = false;
        for (const QString &connection : settings.connectionStrings) {
            const QString error = resumeAndWait(settings, connection);
            if (error.isEmpty())
                continue;
            isRejected = isRejected || isLoginRejected(error);
            problems += u"the pooler at %1 may still be PAUSED (%2)"_s.arg(
                poolerHostAndPort(connection), error);
        }
        if (isRejected)
            return fail(ErrorCode::System, {}, problems.join(u"; "_s),
                loginRemedy(settings, context.processScope.node));
        if (problems.isEmpty())
            return u"is resumed, and keeps running"_s;
        return u"needs attention: %1. If it is running, send RESUME to its admin console"_s.arg(
            problems.join(u"; "_s));
    }
};

} // namespace

const TypeProvisioning &pgbouncerProvisioning()
{
    static const PgbouncerProvisioning hooks;
    return hooks;
}

} // namespace clustd::drivers
