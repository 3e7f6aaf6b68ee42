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

constexpr qsizetype kJoinKeyBytes = 16;
constexpr qsizetype kSignatureBytes = 16;
constexpr qsizetype kStateFileBytesMax = qsizetype{256} * 1024;
constexpr auto kBase64UrlOptions = QByteArray::Base64UrlEncoding | QByteArray::OmitTrailingEquals;
const QString kDepartedRoleText = u"gone"_s;

} // namespace

QByteArray readStateFile(const QString &stateDir, const char *name)
{
    return readTrustedFile(stateDir + u'/' + QLatin1StringView(name), kStateFileBytesMax)
        .value_or(QByteArray())
        .trimmed();
}

QString formatNonceForJoinReply(const QString &nonce)
{
    return u"nonce: "_s + QString::fromLatin1(nonce.toUtf8().toHex());
}

JoinKey JoinKey::generate()
{
    std::array<quint32, kJoinKeyBytes / sizeof(quint32)> words{};
    QRandomGenerator::system()->generate(words.begin(), words.end());
    JoinKey key;
    key.m_base64Key = QByteArray(reinterpret_cast<const char *>(words.data()), kJoinKeyBytes)
                          .toBase64(kBase64UrlOptions);
    return key;
}

std::optional<JoinKey> JoinKey::fromText(const QByteArray &text)
{
    const QByteArray bytes = QByteArray::fromBase64(text, kBase64UrlOptions);
    if (bytes.size() != kJoinKeyBytes || bytes.toBase64(kBase64UrlOptions) != text)
        return std::nullopt;
    JoinKey key;
    key.m_base64Key = text;
    return key;
}

std::optional<JoinKey> JoinKey::readFrom(const QString &stateDir)
{
    return fromText(readStateFile(stateDir, kJoinKeyFileName));
}

QByteArray JoinKey::computeMac(const QByteArray &message) const
{
    return QMessageAuthenticationCode::hash(message, m_base64Key, QCryptographicHash::Sha256)
        .first(kSignatureBytes)
        .toBase64(kBase64UrlOptions);
}

Admission JoinKey::sign(const config::MachineEntry &entry, quint64 number) const
{
    const QString fields = u"%1 %2 %3 %4"_s.arg(entry.id, entry.uri.toString(),
        entry.role ? config::toText(*entry.role) : kDepartedRoleText, QString::number(number));
    return {entry, number,
        fields + u' ' + QString::fromLatin1(computeMac("admission " + fields.toUtf8()))};
}

std::optional<Admission> JoinKey::verify(const QString &line) const
{
    // Verify the signature before parsing anything else in the line.
    const QByteArray expected = computeMac("admission " + line.section(u' ', 0, -2).toUtf8());
    const QByteArray given = line.section(u' ', -1).toUtf8();
    if (given.size() != expected.size()
        || CRYPTO_memcmp(given.constData(), expected.constData(), std::size_t(expected.size()))
            != 0)
        return std::nullopt;
    const QStringList words = line.split(u' ');
    Admission admission{
        {words.value(0), QUrl(words.value(1)), std::nullopt}, words.value(3).toULongLong(), line};
    for (const MachineRole role :
        {MachineRole::Voter, MachineRole::Witness, MachineRole::Standby}) {
        if (words.value(2) == config::toText(role))
            admission.entry.role = role;
    }
    const bool isKnown = admission.entry.role || words.value(2) == kDepartedRoleText;
    return isKnown ? std::optional(admission) : std::nullopt;
}

QByteArray JoinKey::signJoinConfig(const QByteArray &yaml, const QStringList &admissions) const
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

Admissions Admissions::readFrom(const JoinKey &key, const QString &stateDir)
{
    return {key, QString::fromUtf8(readStateFile(stateDir, kAdmissionsFileName)).split(u'\n')};
}

bool Admissions::add(const Admission &admission)
{
    if (admission.sequenceNumber <= numberOf(admission.entry.id))
        return false;
    m_admissionsByMachineId[admission.entry.id.toLower()] = admission;
    return true;
}

quint64 Admissions::numberOf(const QString &id) const
{
    return m_admissionsByMachineId.value(id.toLower()).sequenceNumber;
}

QStringList Admissions::signedAdmissionTexts() const
{
    QStringList lines;
    for (const Admission &admission : m_admissionsByMachineId)
        lines += admission.signedText;
    return lines;
}

} // namespace clustd::runner
