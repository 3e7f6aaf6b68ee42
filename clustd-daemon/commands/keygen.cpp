#include "arguments.h"
#include "commands/command_table.h"
#include "crypto/cluster_secret.h"
#include "output.h"

namespace clustd::daemon {
namespace {

using namespace Qt::Literals::StringLiterals;

ExitCode executeKeygen(const Arguments &arguments)
{
    const std::optional<QByteArray> made = crypto::generateSecret();
    if (!made)
        return report({ErrorCode::System, {}, u"the random number generator failed"_s,
                          u"check that /dev/urandom is readable"_s},
            arguments);
    const QString secret = QString::fromLatin1(*made);
    if (arguments.isJson())
        printJson({{u"schema"_s, 1}, {u"secret"_s, secret}});
    else
        printOut(secret + u'\n');
    return ExitCode::Done;
}

} // namespace

Command keygenCommand()
{
    return {.name = u"keygen"_s,
        .summary = u"Generate a value for cluster.secret"_s,
        .details = u"The secret consists of 44 random bytes and a checksum, encoded in base64. All "
                   u"machines of a cluster use the same secret."_s,
        .isLocal = true,
        .run = executeKeygen};
}

} // namespace clustd::daemon
