#include "provisioning/join_notes.h"

#include "provisioning/driver_hooks.h"
#include "provisioning/membership.h"

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

namespace {

// A join reply carries JoinNotes and admissions in one list of lines. Each JoinNotes line starts
// with a word and a colon. It cannot be mistaken for an admission, because machine ids contain no
// colon.
const QString kAccessRuleLinePrefix = u"pg_hba: "_s;
const QString kEmptyDatabaseLine = u"database: empty"_s;
/// The maximum total length of the access rules. They must fit into one message together with the
/// configuration.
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
