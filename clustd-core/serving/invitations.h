#pragma once

#include "util/instant.h"

#include <cstddef>
#include <map>
#include <string>
#include <vector>

namespace clustd::serving {

/// Who may come for the configuration: one machine under each name, within its time. Kept in memory
/// alone, so that all end with the daemon. See docs/PROTOCOL.md, Joining. Thread: any one.
class Invitations
{
public:
    static constexpr std::size_t kOpenMax = 64;

    struct Invitation
    {
        Instant until{};
        bool isForUnlisted = false;
        std::string user = {}; ///< The nonce of the machine that has come; empty: none has
        std::vector<std::string> replaces = {}; ///< See Invited::replaces.
    };

    /// False, and nothing is changed, where more than kOpenMax would be open. A name that is
    /// known keeps its invitation.
    [[nodiscard]] bool add(
        const std::vector<std::string> &names, const Invitation &invitation, Instant now);
    /// Null: there is none, or its time is over.
    [[nodiscard]] const Invitation *find(const std::string &name, Instant now) const;
    /// From now on it is for @p user alone; for nobody, if that is empty.
    void bind(const std::string &name, const std::string &user);

private:
    std::map<std::string, Invitation> m_all;
};

} // namespace clustd::serving
