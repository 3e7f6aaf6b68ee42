#pragma once

#include "crypto/key_schedule.h"
#include "util/threads.h"

#include <QObject>

#include <map>
#include <string>
#include <vector>

namespace clustd::mesh {

/// The keys that follow from the secrets of this machine's file. A secret that a person has chosen
/// is stretched once, which takes 0.1 s, and remembered.
///
/// Thread: the cluster thread; what takes long runs on one of its own.
/// Owner:  Mesh.
/// Errors: of() tells which secret has no keys.
class SecretKeys : public QObject
{
    Q_OBJECT
public:
    explicit SecretKeys(std::string cluster);

    /// Whether of() would answer at once.
    [[nodiscard]] bool isReadyFor(const std::vector<QByteArray> &secrets) const;
    /// Makes of() ready for these; ready() follows from the event loop.
    void prepare(const std::vector<QByteArray> &secrets);

    struct Keys
    {
        /// To be accepted, and dialled with: the first secret's keys first.
        std::vector<crypto::ClusterKeys> own;
        /// The keys of the secrets without stretching. They are accepted, because tokens from
        /// earlier versions use them, but never dialled with.
        std::vector<crypto::ClusterKeys> plain;
    };
    /// Blocks for what was not prepared. Errors: those of crypto::stretched(), or a name that is
    /// none.
    [[nodiscard]] Result<Keys> of(const std::vector<QByteArray> &secrets);

Q_SIGNALS:
    void ready();

private:
    const std::string m_cluster;
    std::map<QByteArray, QByteArray> m_stretched; ///< By secret
    ThreadPool m_pool; ///< The pool's end waits for what runs there
};

} // namespace clustd::mesh
