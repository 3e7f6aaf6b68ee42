#pragma once

#include "files/digest_row.h"
#include "files/file_scanner.h"

/// Compares the listed paths without revealing their content. Thread: any.
namespace clustd::files {

/// A key that only those can derive who have the cluster secret. A token does not suffice.
class DigestKey
{
public:
    /// Blocks for about 0.1 s if a person has chosen the secret. Errors: System.
    [[nodiscard]] static Result<DigestKey> of(const config::Cluster &cluster);
    [[nodiscard]] QString sign(const QByteArray &purpose, const QByteArray &message) const;

private:
    QByteArray m_key;
};

/// @param previous the result of the last scan, from which the times of changes follow
[[nodiscard]] std::vector<DigestRow> digestsOf(const std::vector<ScannedTree> &trees,
    const DigestKey &key, const std::vector<DigestRow> &previous = {});

struct FileDifference
{
    QString path;
    QString changedLastOn;
};

[[nodiscard]] std::vector<FileDifference> differencesBetween(
    const MachineDigests &one, const MachineDigests &other);

/// Describes @p differences, of which there is at least one. The result has a remedy.
[[nodiscard]] Error describeDifferences(
    const std::vector<FileDifference> &differences, const QString &one, const QString &other);

} // namespace clustd::files
