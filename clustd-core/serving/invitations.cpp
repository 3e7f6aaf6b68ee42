#include "serving/invitations.h"

namespace clustd::serving {

bool Invitations::add(
    const std::vector<std::string> &names, const Invitation &invitation, Instant now)
{
    std::erase_if(m_all, [now](const auto &entry) { return entry.second.until <= now; });
    if (m_all.size() + names.size() > kOpenMax)
        return false;
    for (const std::string &name : names)
        m_all.try_emplace(name, invitation);
    return true;
}

const Invitations::Invitation *Invitations::find(const std::string &name, Instant now) const
{
    const auto known = m_all.find(name);
    return known != m_all.end() && now < known->second.until ? &known->second : nullptr;
}

void Invitations::bind(const std::string &name, const std::string &user)
{
    if (user.empty())
        m_all.erase(name);
    else if (const auto known = m_all.find(name); known != m_all.end())
        known->second.user = user;
}

} // namespace clustd::serving
