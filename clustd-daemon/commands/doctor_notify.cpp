// What this machine needs to notify people.

#include "commands/doctor_checks.h"
#include "drivers/contract/secret_file.h"
#include "drivers/processes/program_fault.h"

#include <QStandardPaths>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Where services look, which is more than a person's PATH has.
const QStringList kFolders{u"/usr/local/sbin"_s, u"/usr/local/bin"_s, u"/usr/sbin"_s, u"/usr/bin"_s,
    u"/sbin"_s, u"/bin"_s};

Finding examineProgram(const QString &way, const QString &program, const QString &remedy)
{
    const bool isThere = !QStandardPaths::findExecutable(program).isEmpty()
        || !QStandardPaths::findExecutable(program, kFolders).isEmpty();
    return isThere
        ? Finding{u"notify"_s, Health::Ok, u"%1: %2 is installed"_s.arg(way, program), {}}
        : Finding{u"notify"_s, Health::Fault, u"%1: the program %2 is missing"_s.arg(way, program),
            remedy};
}

} // namespace

QList<Finding> examineNotify(const config::Config &config)
{
    const config::Notify &notify = config.notify;
    const QString folder = config::scopeOf(config).folder;
    QList<Finding> list = drivers::changeableByOthers(
        u"notify"_s, u"command"_s, drivers::programFiles(notify.command, folder));
    if (notify.mail)
        list += examineProgram(u"mail"_s, u"sendmail"_s,
            u"install a mail transport agent, such as msmtp-mta or postfix"_s);
    if (notify.webhook) {
        list += examineProgram(u"webhook"_s, u"curl"_s, u"apt-get install curl"_s);
        if (const drivers::SecretFile secret(notify.webhook->secretFile); secret.isThere()) {
            list += secret.examine(u"webhook"_s);
            list.last().subject = u"notify"_s;
        }
    }
    return list;
}

} // namespace clustd::daemon
