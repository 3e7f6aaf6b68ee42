#include "storage/state_file.h"

#include "crypto/key_schedule.h"
#include "election/timing.h"
#include "util/manual_path.h"

#include <QCryptographicHash>
#include <QList>

#include <algorithm>

namespace clustd::storage {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr int kFormat = 1;
/// Adds the policy of the voter set. It is written only if there is one.
constexpr int kFormatWithPolicy = 2;
constexpr qsizetype kMaxBytes = 64 * 1024;

QByteArray checksum(const QByteArray &lines)
{
    return QCryptographicHash::hash(lines, QCryptographicHash::Sha256).toHex();
}

std::unexpected<Error> damaged(int line, const QString &what)
{
    return fail(ErrorCode::Storage, u"line %1"_s.arg(line), what,
        withManualPath(
            u"the file is damaged. It holds this machine's votes, and none of the service's data: "
            u"repair the disk, or delete the file so that this machine asks the others for the "
            u"state (see 'The state file is lost or damaged' in "
            u"/usr/share/doc/clustd/TROUBLESHOOTING.md)"_s));
}

std::optional<std::uint64_t> number(const QByteArray &text)
{
    bool ok = false;
    const qulonglong value = text.toULongLong(&ok);
    // One spelling per number: no sign, no leading zero, no blank.
    if (!ok || QByteArray::number(value) != text)
        return std::nullopt;
    return value;
}

bool isName(const QByteArray &text)
{
    return crypto::isName(text.toStdString());
}

QByteArray positionText(const election::DataPosition &position)
{
    return QByteArray::number(qulonglong(position.token.value())) + ' '
        + QByteArray::number(qulonglong(position.offset));
}

QByteArray policyLines(const election::SetPolicy &policy)
{
    QByteArray text;
    if (policy.replication != election::Replication::Unspecified)
        text += policy.replication == election::Replication::Synchronous
            ? "replication synchronous\n"
            : "replication asynchronous\n";
    if (policy.floor != election::DataPosition{})
        text += "floor " + positionText(policy.floor) + '\n';
    if (policy.isTransitional)
        text += "transitional yes\n";
    return text;
}

} // namespace

QByteArray formatState(const StateOwner &owner, const election::DurableState &state)
{
    const QByteArray policy = state.set ? policyLines(state.set->policy()) : QByteArray();
    QByteArray text = "clustd-state "
        + QByteArray::number(policy.isEmpty() ? kFormat : kFormatWithPolicy) + '\n';
    text += "cluster " + QByteArray::fromStdString(owner.cluster) + '\n';
    text += "machine " + QByteArray::fromStdString(owner.machine.value()) + '\n';
    text += "term " + QByteArray::number(qulonglong(state.term.value())) + '\n';
    if (state.votedFor) {
        text += "voted_for " + QByteArray::fromStdString(state.votedFor->machine.value()) + ' '
            + QByteArray::number(qulonglong(state.votedFor->incarnation.value())) + '\n';
    }
    if (state.set) {
        text += "set " + QByteArray::number(qulonglong(state.set->epoch().term.value())) + ' '
            + QByteArray::number(qulonglong(state.set->epoch().n)) + '\n';
        if (const election::Identity &identity = state.set->identity(); identity.number != 0)
            text += (identity.isSettled ? "identity " : "proposed_identity ")
                + QByteArray::number(qulonglong(identity.number)) + '\n';
        text += policy;
        for (const election::Member &member : state.set->members()) {
            text += (member.isWitness ? "witness " : "voter ")
                + QByteArray::fromStdString(member.id.value()) + '\n';
        }
    }
    return text + "sha256 " + checksum(text) + '\n';
}

Result<election::DurableState> parseState(const StateOwner &owner, const QByteArray &bytes)
{
    if (bytes.size() > kMaxBytes)
        return damaged(1, u"%1 bytes is too large for a state file"_s.arg(bytes.size()));
    const qsizetype sumAt = bytes.lastIndexOf("sha256 ");
    if (sumAt < 1 || bytes.at(sumAt - 1) != '\n')
        return damaged(1, u"the checksum line is missing"_s);
    const QByteArray body = bytes.first(sumAt);
    const QList<QByteArray> lines = body.chopped(1).split('\n');
    if (bytes.mid(sumAt) != "sha256 " + checksum(body) + '\n')
        return damaged(int(lines.size()) + 1, u"the checksum does not match"_s);

    election::DurableState state;
    std::optional<election::Epoch> epoch;
    std::vector<election::Member> members;
    election::Identity identity;
    election::SetPolicy policy;
    bool hasTerm = false;
    for (qsizetype i = 0; i < lines.size(); ++i) {
        const int at = int(i) + 1;
        const QList<QByteArray> words = lines.at(i).split(' ');
        const QByteArray &key = words.first();
        const qsizetype wanted = key == "voted_for" || key == "set" || key == "floor" ? 3 : 2;
        if (words.size() != wanted)
            return damaged(
                at, u"'%1' is not a line of a state file"_s.arg(QString::fromUtf8(lines.at(i))));
        const QByteArray &value = words.at(1);
        if (i == 0) {
            if (key != "clustd-state"
                || (number(value) != std::uint64_t{kFormat}
                    && number(value) != std::uint64_t{kFormatWithPolicy})) {
                return fail(ErrorCode::Storage, u"line 1"_s,
                    u"'%1' is not format %2 or %3"_s.arg(QString::fromUtf8(lines.at(i)))
                        .arg(kFormat)
                        .arg(kFormatWithPolicy),
                    u"it was written by another release of clustd: use that release"_s);
            }
        } else if (key == "cluster" || key == "machine") {
            const std::string &own = key == "cluster" ? owner.cluster : owner.machine.value();
            if (value.toStdString() != own) {
                return fail(ErrorCode::Storage, u"line %1"_s.arg(at),
                    u"the file belongs to %1 '%2', not to '%3'"_s.arg(QString::fromUtf8(key),
                        QString::fromUtf8(value), QString::fromStdString(own)),
                    u"give every machine its own state_dir; when it starts, clustd moves the file "
                    u"aside and asks the others for the state"_s);
            }
        } else if (key == "term" && !hasTerm && number(value)) {
            state.term = Term{*number(value)};
            hasTerm = true;
        } else if (key == "voted_for" && !state.votedFor && isName(value) && number(words.at(2))) {
            state.votedFor = election::NodeIncarnation{
                NodeId{value.toStdString()}, Incarnation{*number(words.at(2))}};
        } else if (key == "set" && !epoch && number(value) && number(words.at(2))) {
            epoch = election::Epoch{Term{*number(value)}, *number(words.at(2))};
        } else if ((key == "identity" || key == "proposed_identity") && epoch && number(value)) {
            identity = {*number(value), key == "identity"};
        } else if (key == "replication") {
            policy.replication = value == "synchronous" ? election::Replication::Synchronous
                                                        : election::Replication::Asynchronous;
        } else if (key == "floor" && number(value) && number(words.at(2))) {
            policy.floor = {Term{*number(value)}, *number(words.at(2))};
        } else if (key == "transitional") {
            policy.isTransitional = true;
        } else if ((key == "voter" || key == "witness") && epoch && isName(value)) {
            members.push_back({NodeId{value.toStdString()}, key == "witness"});
        } else {
            return damaged(at, u"'%1' is out of place"_s.arg(QString::fromUtf8(lines.at(i))));
        }
    }
    if (!hasTerm || !epoch || members.empty())
        return damaged(int(lines.size()) + 1, u"term or voter set is missing"_s);
    state.set
        = std::make_shared<const election::VoterSet>(*epoch, std::move(members), identity, policy);
    // A line that is missing, in another order or there twice was not written by formatState().
    if (formatState(owner, state) != bytes)
        return damaged(1, u"the file is not in the format that clustd writes"_s);
    return state;
}

QByteArray formatCommitment(const election::Commitment &commitment)
{
    QByteArray text = "promise_us "
        + QByteArray::number(qint64(commitment.promise / std::chrono::microseconds(1))) + '\n';
    if (!commitment.elector.empty())
        text += "elector " + QByteArray::fromStdString(commitment.elector) + '\n';
    for (const NodeId &id : commitment.others)
        text += "other " + QByteArray::fromStdString(id.value()) + '\n';
    if (commitment.isLearner)
        text += "learner\n";
    if (commitment.hasLeft)
        text += "left\n";
    if (commitment.dataGeneration != 0)
        text += "data_generation " + QByteArray::number(qulonglong(commitment.dataGeneration))
            + '\n';
    if (commitment.dataDirectoryHash != 0)
        text += "data_directory " + QByteArray::number(qulonglong(commitment.dataDirectoryHash))
            + '\n';
    if (commitment.issuedFloor != election::DataPosition{})
        text += "issued_floor " + positionText(commitment.issuedFloor) + '\n';
    if (!commitment.endpoints.empty())
        text += "endpoints " + QByteArray::fromStdString(commitment.endpoints) + '\n';
    if (commitment.formerTerm != Term{})
        text += "former_term " + QByteArray::number(qulonglong(commitment.formerTerm.value()))
            + '\n';
    return text;
}

election::Commitment parseCommitment(const QByteArray &text)
{
    constexpr std::uint64_t kMost = election::kPromiseMax / std::chrono::microseconds(1);
    election::Commitment commitment;
    for (const QByteArray &line : text.split('\n')) {
        const QByteArray value = line.mid(line.indexOf(' ') + 1);
        if (line.startsWith("promise_us "))
            commitment.promise = std::chrono::microseconds(
                std::min<std::uint64_t>(number(value).value_or(0), kMost));
        else if (line.startsWith("elector "))
            commitment.elector = value.toStdString();
        else if (line.startsWith("endpoints "))
            commitment.endpoints = value.toStdString();
        else if (line.startsWith("former_term "))
            commitment.formerTerm = Term{number(value).value_or(0)};
        else if (line.startsWith("other ") && isName(value))
            commitment.others.push_back(NodeId{value.toStdString()});
        else if (line == "learner")
            commitment.isLearner = true;
        else if (line == "left")
            commitment.hasLeft = true;
        else if (line.startsWith("data_generation "))
            commitment.dataGeneration = number(value).value_or(0);
        else if (line.startsWith("data_directory "))
            commitment.dataDirectoryHash = number(value).value_or(0);
        else if (line.startsWith("issued_floor "))
            commitment.issuedFloor = {Term{number(value.split(' ').value(0)).value_or(0)},
                number(value.split(' ').value(1)).value_or(0)};
    }
    return commitment;
}

std::optional<StateOwner> ownerOf(const QByteArray &bytes)
{
    const auto valueOf = [&bytes](qsizetype line, const QByteArray &key) {
        const QByteArray text = bytes.split('\n').value(line);
        return text.startsWith(key + ' ') ? text.mid(key.size() + 1).toStdString() : std::string();
    };
    StateOwner owner{valueOf(1, "cluster"), NodeId{valueOf(2, "machine")}};
    return parseState(owner, bytes) ? std::optional(std::move(owner)) : std::nullopt;
}

} // namespace clustd::storage
