#pragma once

#include "config/config.h"
#include "util/result.h"

#include <QStringList>

namespace clustd::provisioning {

/// What a joining machine needs to know about the inviting host's database. `clustd invite` stores
/// these notes, and the runner sends them in the join reply.
///
/// In the reply, the notes are unsigned lines in the same list as the signed admissions. Earlier
/// releases skip unsigned lines, so they can still read the reply. Thread: main.
struct JoinNotes
{
    /// The client access rules of the inviting host's database (pg_hba.conf).
    QStringList accessRules = {};
    bool isDatabaseEmpty = false;

    [[nodiscard]] static JoinNotes ofThisHost(const config::Config &config);
    /// Extracts the notes from the @p lines of a `join` reply. The caller must have verified that
    /// the reply is authentic.
    [[nodiscard]] static JoinNotes fromJoinReplyLines(const QStringList &lines);
    [[nodiscard]] QStringList toJoinReplyLines() const;
    /// Writes the notes to the state directory. Returns a `System` error if the write fails.
    [[nodiscard]] Result<void> store(const config::Config &config) const;
};

} // namespace clustd::provisioning
