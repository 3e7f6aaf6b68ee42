#include "link/disconnection.h"

#include <array>

namespace clustd::link {

using crypto::CloseReason;
using namespace Qt::Literals::StringLiterals;

namespace {

constexpr std::array kReasons = {CloseReason::Bye, CloseReason::GoingAway, CloseReason::TooBig,
    CloseReason::Malformed, CloseReason::UnknownKey, CloseReason::NotAuthentic,
    CloseReason::Revoked, CloseReason::WrongCluster, CloseReason::Self, CloseReason::WrongNode,
    CloseReason::Expired, CloseReason::Timeout, CloseReason::DuplicateLink,
    CloseReason::DuplicateId, CloseReason::Counter, CloseReason::Slow, CloseReason::Version,
    CloseReason::Unsealed, CloseReason::Busy};

/// What the reader of a status line can make of a reason.
QString meaning(CloseReason reason)
{
    switch (reason) {
    case CloseReason::TooBig:
        return u"a message exceeds the size limit"_s;
    case CloseReason::Malformed:
        return u"the data received violate clustd's protocol"_s;
    case CloseReason::UnknownKey:
        return u"the two sides hold different secrets"_s;
    case CloseReason::NotAuthentic:
        return u"the key does not match the machine or token name"_s;
    case CloseReason::Revoked:
        return u"the name or its key is no longer accepted"_s;
    case CloseReason::WrongCluster:
        return u"the two sides belong to different clusters"_s;
    case CloseReason::Self:
        return u"both ends have the same id"_s;
    case CloseReason::WrongNode:
        return u"an unexpected machine answers at that address"_s;
    case CloseReason::Expired:
        return u"the token has expired"_s;
    case CloseReason::Timeout:
        return u"the connection timed out"_s;
    case CloseReason::DuplicateLink:
        return u"these machines already have another connection"_s;
    case CloseReason::DuplicateId:
        return u"another machine with this id is running"_s;
    case CloseReason::Counter:
        return u"the connection has reached its frame limit"_s;
    case CloseReason::Slow:
        return u"the receiver is too slow"_s;
    case CloseReason::Version:
        return u"no common protocol version"_s;
    case CloseReason::Unsealed:
        return u"a frame was altered, replayed or dropped"_s;
    case CloseReason::Busy:
        return u"too many connections or messages"_s;
    case CloseReason::Bye:
    case CloseReason::GoingAway:
        break;
    }
    return {};
}

} // namespace

QString Disconnection::label() const
{
    return reason ? crypto::toText(*reason) : u"lost"_s;
}

QString Disconnection::text() const
{
    QString text = label();
    if (byPeer)
        text += u", says the other side"_s;
    const QString fact = detail.isEmpty() && reason ? meaning(*reason) : detail;
    return fact.isEmpty() ? text : text + u": "_s + fact;
}

bool Disconnection::isRefusal() const
{
    if (!reason)
        return false;
    switch (*reason) {
    case CloseReason::Bye:
    case CloseReason::GoingAway:
    case CloseReason::Timeout:
    case CloseReason::DuplicateLink:
    case CloseReason::Counter:
        return false;
    case CloseReason::TooBig:
    case CloseReason::Malformed:
    case CloseReason::UnknownKey:
    case CloseReason::NotAuthentic:
    case CloseReason::Revoked:
    case CloseReason::WrongCluster:
    case CloseReason::Self:
    case CloseReason::WrongNode:
    case CloseReason::Expired:
    case CloseReason::DuplicateId:
    case CloseReason::Slow:
    case CloseReason::Version:
    case CloseReason::Unsealed:
    case CloseReason::Busy:
        break;
    }
    return true;
}

QString socketErrorText(const QString &said)
{
    // So says Qt where the other side just went away.
    return said == u"Unknown error" ? QString() : said;
}

std::optional<CloseReason> closeReasonFrom(const QString &text)
{
    for (const CloseReason reason : kReasons) {
        if (crypto::toText(reason) == text)
            return reason;
    }
    return std::nullopt;
}

std::optional<CloseReason> closeReasonFrom(int closeCode)
{
    for (const CloseReason reason : kReasons) {
        if (static_cast<int>(reason) == closeCode)
            return reason;
    }
    return std::nullopt;
}

} // namespace clustd::link
