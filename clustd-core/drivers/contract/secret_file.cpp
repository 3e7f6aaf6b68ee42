#include "drivers/contract/secret_file.h"

#include "util/byte_order_mark.h"
#include "util/shell_quoted.h"
#include "util/trusted_file.h"
#include "util/words.h"

#include <QUrl>

#include <algorithm>

#include <sys/stat.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr qsizetype kSecretBytesMax = qsizetype{16} * 1024;
constexpr int kSecretsHidden = 4; ///< The newest; older ones are used no more
constexpr QStringView kCredential = u"credential:";

bool isInToken(char letter)
{
    return letter > ' ' && letter < 0x7f && letter != '"' && letter != '\\';
}

} // namespace

QString SecretFile::readSource(const yaml::Section &driver, const QString &key)
{
    const std::optional<QString> text = driver.text(key);
    if (!text || !text->startsWith(kCredential))
        return driver.neededPath(key, u"name the file, or remove the key"_s).value_or(QString());
    if (isName(text->mid(kCredential.size())))
        return *text;
    driver.fault(key, quoted(*text) + u" does not name a credential"_s,
        u"write 'credential:NAME', with the NAME of LoadCredential= in clustd's unit"_s);
    return {};
}

QString SecretFile::path() const
{
    if (!m_source.startsWith(kCredential))
        return m_source;
    const QString folder = qEnvironmentVariable("CREDENTIALS_DIRECTORY");
    return folder.isEmpty() ? QString() : folder + u'/' + m_source.mid(kCredential.size());
}

Result<QByteArray> SecretFile::contents() const
{
    const QString file = path();
    if (file.isEmpty())
        return fail(ErrorCode::Config, m_source,
            u"systemd did not pass any credentials to clustd"_s,
            u"add LoadCredential=%1:/PATH to clustd's unit ('systemctl edit clustd')"_s.arg(
                m_source.mid(kCredential.size())));
    const auto bytes = readTrustedFile(file, kSecretBytesMax + 1);
    if (!bytes)
        return fail(toError(bytes.error(), file, ErrorCode::Config));
    const QByteArray text = withoutByteOrderMark(*bytes);
    if (text.trimmed().isEmpty() || bytes->size() > kSecretBytesMax)
        return fail(ErrorCode::Config, file,
            bytes->size() > kSecretBytesMax ? u"is too long for a secret"_s : u"is empty"_s,
            u"put only the secret in this file"_s);
    return text;
}

Result<QByteArray> SecretFile::token()
{
    if (!isThere())
        return QByteArray();
    const Result<QByteArray> bytes = contents();
    if (!bytes)
        return bytes;
    const QByteArray line = bytes->trimmed();
    if (!std::all_of(line.begin(), line.end(), isInToken))
        return fail(ErrorCode::Config, path(),
            u"is more than one word of printable ASCII characters"_s,
            u"write only the secret into it, on one line, without quotes"_s);
    keepHidden(line);
    return line;
}

void SecretFile::keepHidden(const QByteArray &secret)
{
    const QString text = QString::fromUtf8(secret);
    if (text.isEmpty() || m_hidden.contains(text))
        return;
    m_hidden.prepend(text);
    while (m_hidden.size() > kSecretsHidden)
        m_hidden.removeLast();
}

QString SecretFile::hide(QString text) const
{
    for (const QString &secret : m_hidden) {
        // The name of a host is in lower case, whatever was written.
        text.replace(secret, u"***"_s, Qt::CaseInsensitive);
        text.replace(
            QString::fromLatin1(QUrl::toPercentEncoding(secret)), u"***"_s, Qt::CaseInsensitive);
    }
    return text;
}

Finding SecretFile::examine(const QString &subject) const
{
    const Result<QByteArray> bytes = contents();
    if (!bytes) {
        Finding fault = Finding::faultOf(
            subject, bytes.error().where + u": "_s + bytes.error().what, bytes.error().remedy);
        fault.isMissingFile = true;
        return fault;
    }
    struct stat file
    {
    };
    if (::stat(path().toLocal8Bit().constData(), &file) == 0 && (file.st_mode & S_IROTH) != 0)
        return {u"driver"_s, Health::Warning,
            u"%1: every user of this machine can read %2"_s.arg(subject, path()),
            u"chmod go-rwx %1"_s.arg(shellQuoted(path()))};
    return {u"driver"_s, Health::Ok, u"%1: the secret is readable"_s.arg(subject), {}};
}

} // namespace clustd::drivers
