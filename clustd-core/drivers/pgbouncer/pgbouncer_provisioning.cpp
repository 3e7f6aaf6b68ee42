#include "drivers/pgbouncer/pgbouncer_provisioning.h"

#include "drivers/contract/type_provisioning.h"
#include "drivers/pgbouncer/pooler_resume.h"

#include <QEventLoop>

namespace clustd::drivers {
namespace {

using namespace Qt::Literals::StringLiterals;

/// Returns the first error, or an empty string if the PgBouncer at @p connection serves clients.
QString resumeAndWait(const PgbouncerSettings &settings, const QString &connection)
{
    for (const QString &argument : pauseArguments(settings)) {
        QEventLoop loop;
        const PoolerResume resume(settings, connection, argument, [&loop] { loop.quit(); });
        while (resume.isRunning())
            loop.exec();
        if (!resume.error().isEmpty())
            return resume.error();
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
