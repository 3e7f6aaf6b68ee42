#include "files/file_digests.h"

#include "crypto/cluster_secret.h"
#include "util/find_by.h"

#include <QDateTime>
#include <QMessageAuthenticationCode>

#include <algorithm>

namespace clustd::files {

using namespace Qt::Literals::StringLiterals;

Result<DigestKey> DigestKey::of(const config::Cluster &cluster)
{
    const auto keys = crypto::keysOf(cluster.secret, cluster.name.toStdString());
    const auto derived
        = keys ? keys->credentialsFor(crypto::PeerRole::Driver, "files") : fail(keys.error());
    if (!derived)
        return fail(derived.error());
    DigestKey key;
    key.m_key = QByteArrayView(derived->psk.data(), crypto::Key32::size()).toByteArray();
    return key;
}

QString DigestKey::sign(const QByteArray &purpose, const QByteArray &message) const
{
    constexpr int kDigestBytes = 15;
    const QByteArray code = QMessageAuthenticationCode::hash(
        purpose + '\0' + message, m_key, QCryptographicHash::Sha256);
    return QString::fromLatin1(code.left(kDigestBytes).toBase64());
}

std::vector<DigestRow> digestsOf(const std::vector<ScannedTree> &trees, const DigestKey &key,
    const std::vector<DigestRow> &previous)
{
    std::vector<DigestRow> rows;
    for (const auto &[listed, entries] : trees) {
        DigestRow &row = rows.emplace_back();
        row.path = shownPath(listed.path);
        row.basis = key.sign("basis", listed.path + '\0' + listed.exceptions.join('\0'));
        if (!entries)
            continue;
        QCryptographicHash hash(QCryptographicHash::Sha256);
        for (const auto &[path, state] : *entries) {
            // A directory may exist only for an exception, such as a start gate or a log.
            if (state.kind != FileState::Kind::Directory || hasContent(*entries, path))
                hash.addData(QByteArray(path + '\0' + state.identity() + '\0'));
            row.changedAt = std::max<std::int64_t>(row.changedAt, state.modifiedAt);
        }
        row.digest = key.sign("tree", listed.path + hash.result());
        // The files' own times miss a deletion, and a copy may carry an old time.
        if (const DigestRow *last = findBy(previous, &DigestRow::basis, row.basis);
            last && !last->digest.isEmpty())
            row.changedAt
                = last->differsFrom(row) ? QDateTime::currentSecsSinceEpoch() : last->changedAt;
    }
    return rows;
}

std::vector<FileDifference> differencesBetween(
    const MachineDigests &one, const MachineDigests &other)
{
    std::vector<FileDifference> differences;
    for (const DigestRow &row : one.rows) {
        const DigestRow *same = findBy(other.rows, &DigestRow::basis, row.basis);
        if (same != nullptr && same->differsFrom(row))
            differences.push_back(
                {row.path, same->changedAt > row.changedAt ? other.machine : one.machine});
    }
    return differences;
}

Error describeDifferences(
    const std::vector<FileDifference> &differences, const QString &one, const QString &other)
{
    QStringList parts;
    for (const FileDifference &difference : differences)
        parts += u"%1 (changed last on %2)"_s.arg(difference.path, difference.changedLastOn);
    return {ErrorCode::Refused, {},
        u"%1 differs from %2 in %3"_s.arg(other, one, parts.join(u", "_s)),
        u"run 'clustd sync --dry-run' on %1 and on %2, and copy from the one that has the right "
        u"files; a file that should differ needs an exception in 'files'"_s.arg(one, other)};
}

} // namespace clustd::files
