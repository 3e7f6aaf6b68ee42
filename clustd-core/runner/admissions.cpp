#include "runner/admissions.h"

#include "config/config_text.h"
#include "util/trusted_file.h"

#include <QMessageAuthenticationCode>
#include <QRandomGenerator>

#include <openssl/crypto.h>

#include <array>

namespace clustd::runner {

using namespace Qt::Literals::StringLiterals;
using election::MachineRole;

namespace {

constexpr qsizetype kKeyBytes = 16;
constexpr qsizetype kProofBytes = 16;
constexpr qsizetype kFileBytesMax = qsizetype{256} * 1024;
constexpr auto kBase64 = QByteArray::Base64UrlEncoding | QByteArray::OmitTrailingEquals;
const QString kGone = u"gone"_s;

} // namespace

QByteArray readStateFile(const QString &stateFolder, const char *name)
{
    return readTrustedFile(stateFolder + u'/' + QLatin1StringView(name), kFileBytesMax)
        .value_or(QByteArray())
        .trimmed();
}

QString nonceLine(const QString &nonce)
{
    return u"nonce: "_s + QString::fromLatin1(nonce.toUtf8().toHex());
}

JoinKey JoinKey::fresh()
{
    std::array<quint32, kKeyBytes / sizeof(quint32)> words{};
    QRandomGenerator::system()->generate(words.begin(), words.end());
    JoinKey key;
    key.m_text
        = QByteArray(reinterpret_cast<const char *>(words.data()), kKeyBytes).toBase64(kBase64);
    return key;
}

std::optional<JoinKey> JoinKey::fromText(const QByteArray &text)
{
    const QByteArray bytes = QByteArray::fromBase64(text, kBase64);
    if (bytes.size() != kKeyBytes || bytes.toBase64(kBase64) != text)
        return std::nullopt;
    JoinKey key;
    key.m_text = text;
    return key;
}

std::optional<JoinKey> JoinKey::readFrom(const QString &stateFolder)
{
    return fromText(readStateFile(stateFolder, kJoinKeyName));
}

QByteArray JoinKey::computeMac(const QByteArray &message) const
{
    return QMessageAuthenticationCode::hash(message, m_text, QCryptographicHash::Sha256)
        .first(kProofBytes)
        .toBase64(kBase64);
}

Admission JoinKey::sign(const config::MachineEntry &entry, quint64 number) const
{
    const QString fields = u"%1 %2 %3 %4"_s.arg(entry.id, entry.uri.toString(),
        entry.role ? config::toText(*entry.role) : kGone, QString::number(number));
    return {entry, number,
        fields + u' ' + QString::fromLatin1(computeMac("admission " + fields.toUtf8()))};
}

std::optional<Admission> JoinKey::verify(const QString &line) const
{
    // Verify the signature before parsing anything else in the line.
    const QByteArray own = computeMac("admission " + line.section(u' ', 0, -2).toUtf8());
    const QByteArray given = line.section(u' ', -1).toUtf8();
    if (given.size() != own.size()
        || CRYPTO_memcmp(given.constData(), own.constData(), std::size_t(own.size())) != 0)
        return std::nullopt;
    const QStringList words = line.split(u' ');
    Admission admission{
        {words.value(0), QUrl(words.value(1)), std::nullopt}, words.value(3).toULongLong(), line};
    for (const MachineRole role :
        {MachineRole::Voter, MachineRole::Witness, MachineRole::Standby}) {
        if (words.value(2) == config::toText(role))
            admission.entry.role = role;
    }
    const bool isKnown = admission.entry.role || words.value(2) == kGone;
    return isKnown ? std::optional(admission) : std::nullopt;
}

QByteArray JoinKey::seal(const QByteArray &yaml, const QStringList &admissions) const
{
    return computeMac(
        "file " + QByteArray::number(yaml.size()) + ' ' + yaml + admissions.join(u'\n').toUtf8());
}

Admissions::Admissions(const JoinKey &key, const QStringList &lines)
{
    for (const QString &line : lines) {
        if (const std::optional<Admission> admission = key.verify(line))
            add(*admission);
    }
}

Admissions Admissions::readFrom(const JoinKey &key, const QString &stateFolder)
{
    return {key, QString::fromUtf8(readStateFile(stateFolder, kAdmissionsName)).split(u'\n')};
}

bool Admissions::add(const Admission &admission)
{
    if (admission.number <= numberOf(admission.entry.id))
        return false;
    m_admissionsByMachineId[admission.entry.id.toLower()] = admission;
    return true;
}

quint64 Admissions::numberOf(const QString &id) const
{
    return m_admissionsByMachineId.value(id.toLower()).number;
}

QStringList Admissions::lines() const
{
    QStringList lines;
    for (const Admission &admission : m_admissionsByMachineId)
        lines += admission.line;
    return lines;
}

} // namespace clustd::runner
