#include "control/access.h"

#include "util/byte_order_mark.h"
#include "util/escaped_text.h"
#include "util/ipv6_brackets.h"
#include "util/trusted_file.h"

#include <QFile>
#include <QHostAddress>

#include <fcntl.h>

namespace clustd::control {

using namespace Qt::Literals::StringLiterals;

namespace {

/// What the shell has opened for this process, as `--token-file <(pass alice)` does, is no file
/// that others could change.
bool isHandedOver(const QString &path)
{
    return path == u"/dev/stdin" || path.startsWith(u"/dev/fd/")
        || path.startsWith(u"/proc/self/fd/");
}

} // namespace

Result<QUrl> readUri(const QString &text, int usualPort)
{
    const QString plain = text.trimmed();
    const bool isIpv6 = QHostAddress(plain).protocol() == QAbstractSocket::IPv6Protocol;
    const QString host = isIpv6 ? u'[' + plain + u']' : plain;
    if (const QString meant = bracketed(host, usualPort); !meant.isEmpty())
        return fail(ErrorCode::Usage, {},
            u"'%1' has an IPv6 address without brackets"_s.arg(printable(plain)),
            u"use "_s + meant);
    QUrl uri(host.contains(u"://"_s) ? host : u"ws://"_s + host, QUrl::StrictMode);
    if (!uri.isValid() || uri.scheme() != u"ws" || uri.host().isEmpty() || uri.port() == 0)
        return fail(ErrorCode::Usage, {},
            u"'%1' is not the address of a machine"_s.arg(printable(plain)),
            u"use 10.0.0.1, 10.0.0.1:3001 or ws://10.0.0.1:3001"_s);
    if (uri.port() < 0)
        uri.setPort(usualPort);
    return uri;
}

Result<crypto::Credentials> readTokenFile(const QString &path)
{
    constexpr qsizetype kTokenMax = 4096; // A token is a few hundred bytes; a larger file is none.
    const auto bytes = isHandedOver(path)
        ? readAll(Descriptor(::open(QFile::encodeName(path).constData(), O_RDONLY | O_CLOEXEC)),
            path, kTokenMax)
        : readTrustedFile(path, kTokenMax);
    if (!bytes) {
        Error why = toError(bytes.error(), path, ErrorCode::System);
        if (why.remedy.isEmpty())
            why.remedy = u"give the file that holds the token"_s;
        return fail(std::move(why));
    }
    auto token = crypto::parseToken(withoutByteOrderMark(*bytes).trimmed());
    if (!token)
        return fail(token.error().code, path, token.error().what, token.error().remedy);
    return token;
}

} // namespace clustd::control
