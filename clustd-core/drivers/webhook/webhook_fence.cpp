#include "drivers/webhook/webhook_fence.h"

#include "drivers/contract/secret_file.h"
#include "drivers/network/helper_program.h"
#include "drivers/webhook/webhook_values.h"

#include <string>
#include <vector>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Stands for the secret while curl's configuration is made; no text of a file has it.
constexpr char16_t kGap = u'\x01';

/// $1: what is expected, as patterns; $2: the secret's file, or nothing; then curl's configuration
/// in pieces, between which the secret comes. `read` and `printf` are the shell's own, so that the
/// secret is on no command line.
constexpr const char *kScript = R"(set -f
want=$1; secret=
if [ -n "$2" ]; then read -r secret < "$2" || [ -n "$secret" ] || exit 1; fi
shift 2
said=$({ printf %s "$1"; shift; for piece; do printf %s%s "$secret" "$piece"; done; } | $CLUSTD_HELPER curl --disable --config -)
for one in $want; do case $said in $one) exit 0;; esac; done
echo "webhook: the server answered $said" >&2
exit 1)";

} // namespace

bool addWebhookFence(guard::FencePlan &plan, const DriverConfig &driver, const WebhookSettings &own,
    const ProcessScope &scope, const Activation &activation)
{
    Activation fenced = activation;
    fenced.reason = u"the daemon is dead or did not renew its lease in time"_s;
    Placeholders values = webhookValues(fenced, scope, driver, u"fence"_s);
    values.insert(kSecretPlaceholder.toString(), QString(QChar(kGap)));
    const QByteArray config = "output = \"/dev/null\"\n"
        + curlConfig(own.stop->filled(values, own.caFile), "%{http_code}");

    QStringList patterns = own.stop->expect;
    for (QString &pattern : patterns)
        pattern.replace(u'x', u'?');
    std::vector<std::string> argv{"/bin/sh", "-c", kScript, "webhook",
        patterns.join(u' ').toStdString(),
        SecretFile(own.secretFile).path().toLocal8Bit().toStdString()};
    for (const QByteArray &piece : config.split(char(kGap)))
        argv.push_back(piece.toStdString());
    std::vector<std::string> env;
    if (isHelperUserToBeHad()) {
        const std::string user = std::to_string(kHelperUser);
        env.push_back("CLUSTD_HELPER=/usr/bin/prlimit --rtprio=0 /usr/bin/setpriv --reuid=" + user
            + " --regid=" + user + " --clear-groups --no-new-privs");
    }
    const std::string name = driver.name.toStdString();
    return plan.run({.name = name,
        .argv = argv,
        .env = env,
        .timeout = driver.timeouts.stop,
        .isRequired = true});
}

} // namespace clustd::drivers
