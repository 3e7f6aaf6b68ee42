#pragma once

#include "config/config.h"
#include "util/result.h"

#include <QStringList>

namespace clustd::provisioning {

/// Information about the inviting host that a joining machine needs in addition to the
/// configuration. `clustd invite` stores these notes. The runner sends them in the join reply, as
/// extra lines in the list of admissions. Earlier releases ignore the extra lines, because those
/// lines have no signature. Thread: main.
struct JoinNotes
{
    /// The client access rules of the inviting host's database (pg_hba.conf).
    QStringList accessRules = {};
    bool isDatabaseEmpty = false;

    [[nodiscard]] static JoinNotes ofThisHost(const config::Config &config);
    /// Extracts the notes from the @p lines of a `join` reply. The caller must have verified that
    /// the reply is authentic.
    [[nodiscard]] static JoinNotes fromReplyLines(const QStringList &lines);
    [[nodiscard]] QStringList toReplyLines() const;
    /// Writes the notes to the state directory. Errors: System.
    [[nodiscard]] Result<void> store(const config::Config &config) const;
};

} // namespace clustd::provisioning
