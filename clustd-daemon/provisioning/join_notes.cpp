#include "provisioning/join_notes.h"

#include "provisioning/driver_hooks.h"
#include "provisioning/membership.h"

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

namespace {

// The reply to a joining machine mixes admissions with the two kinds of line below, which describe
// the database. They cannot be confused: an admission starts with a machine id, and an id never
// contains a colon.
const QString kAccessRuleLinePrefix = u"pg_hba: "_s;
const QString kEmptyDatabaseLine = u"database: empty"_s;
/// The maximum total length of the pg_hba.conf rules that are sent to a joining machine. The rules
/// and clustd's configuration must fit into one message.
constexpr qsizetype kAccessRulesLengthMax = qsizetype{32} * 1024;

} // namespace

JoinNotes JoinNotes::ofThisHost(const config::Config &config)
{
    const auto database = managedDataOf(config);
    if (!database)
        return {};
    JoinNotes notes{database->clientAccessRules(), !database->hasUserData()};
    // Send no access rules at all if they are too long. A truncated list could admit clients that
    // the complete list rejects.
    if (notes.accessRules.join(u'\n').size() > kAccessRulesLengthMax)
        notes.accessRules.clear();
    return notes;
}

JoinNotes JoinNotes::fromJoinReplyLines(const QStringList &lines)
{
    JoinNotes notes{.isDatabaseEmpty = lines.contains(kEmptyDatabaseLine)};
    for (const QString &line : lines) {
        if (line.startsWith(kAccessRuleLinePrefix))
            notes.accessRules += line.sliced(kAccessRuleLinePrefix.size());
    }
    return notes;
}

QStringList JoinNotes::toJoinReplyLines() const
{
    QStringList lines;
    for (const QString &rule : accessRules)
        lines += kAccessRuleLinePrefix + rule;
    if (isDatabaseEmpty)
        lines += kEmptyDatabaseLine;
    return lines;
}

Result<void> JoinNotes::store(const config::Config &config) const
{
    const QByteArray text = toJoinReplyLines().join(u'\n').toUtf8();
    if (text == runner::readStateFile(config.stateDir, runner::kJoinNotesFileName))
        return {};
    return writeStateFile(config, runner::kJoinNotesFileName, text + '\n');
}

} // namespace clustd::provisioning
