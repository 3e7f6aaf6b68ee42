#include "drivers/processes/account.h"

#include "util/priority.h"
#include "util/words.h"

#include <algorithm>
#include <array>
#include <map>
#include <mutex>
#include <utility>

#include <grp.h>
#include <pwd.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr std::size_t kEntryBytes = std::size_t{64} * 1024;
constexpr int kGroupsMax = 256;

#ifdef SYS_setresuid32
// Where those without a number at the end know 16 bits only.
constexpr long kSetGroups = SYS_setgroups32;
constexpr long kSetGroup = SYS_setresgid32;
constexpr long kSetUser = SYS_setresuid32;
#else
constexpr long kSetGroups = SYS_setgroups;
constexpr long kSetGroup = SYS_setresgid;
constexpr long kSetUser = SYS_setresuid;
#endif

/// Of getpwnam_r() and its like: @p byName, or by number where the text is one.
template <typename Entry, typename ByName, typename ById>
bool look(const QString &text, Entry &entry, std::vector<char> &buffer, ByName byName, ById byId)
{
    Entry *found = nullptr;
    buffer.resize(kEntryBytes);
    if (byName(text.toLocal8Bit().constData(), &entry, buffer.data(), buffer.size(), &found) == 0
        && found != nullptr)
        return true;
    bool isNumber = false;
    const unsigned int id = text.toUInt(&isNumber);
    return isNumber && byId(id, &entry, buffer.data(), buffer.size(), &found) == 0
        && found != nullptr;
}

Result<Account> lookUpAccount(const QString &user, const QString &group)
{
    const QString who = user.isEmpty() ? QString::number(::geteuid()) : user;
    std::vector<char> buffer;
    passwd entry{};
    if (!look(who, entry, buffer, ::getpwnam_r, ::getpwuid_r))
        return fail(ErrorCode::Config, u"user"_s, u"this machine has no user %1"_s.arg(quoted(who)),
            u"create it ('adduser --system'), or correct the name"_s);
    Account account;
    account.user = QString::fromLocal8Bit(entry.pw_name);
    account.uid = entry.pw_uid;
    account.gid = entry.pw_gid;
    account.home = entry.pw_dir;
    account.shell = entry.pw_shell;
    const QByteArray name = entry.pw_name;
    if (!group.isEmpty()) {
        struct group of
        {
        };
        if (!look(group, of, buffer, ::getgrnam_r, ::getgrgid_r))
            return fail(ErrorCode::Config, u"group"_s,
                u"this machine has no group %1"_s.arg(quoted(group)),
                u"create it ('addgroup --system'), or correct the name"_s);
        account.gid = of.gr_gid;
    }
    std::array<gid_t, kGroupsMax> groups{};
    int count = kGroupsMax;
    ::getgrouplist(name.constData(), account.gid, groups.data(), &count);
    account.groups.assign(groups.begin(), groups.begin() + std::clamp(count, 0, kGroupsMax));
    return account;
}

} // namespace

QList<QByteArray> Account::environment() const
{
    const QByteArray name = user.toLocal8Bit();
    return {"HOME=" + home, "USER=" + name, "LOGNAME=" + name, "SHELL=" + shell};
}

bool takeGroups(const Account &account)
{
    return ::syscall(kSetGroups, account.groups.size(), account.groups.data()) == 0;
}

bool takeUser(const Account &account)
{
    if (account.uid != 0)
        forbidRealtimePriority();
    return ::syscall(kSetGroup, account.gid, account.gid, account.gid) == 0
        && ::syscall(kSetUser, account.uid, account.uid, account.uid) == 0;
}

Result<Account> findAccount(const QString &user, const QString &group)
{
    static std::mutex mutex;
    static std::map<std::pair<QString, QString>, Account> known;
    const std::lock_guard lock(mutex);
    const auto found = known.find({user, group});
    if (found != known.end())
        return found->second;
    Result<Account> account = lookUpAccount(user, group);
    if (account)
        known.emplace(std::pair(user, group), *account);
    return account;
}

std::optional<Account> readAccount(const yaml::Section &driver)
{
    if (!driver.has(u"user"_s) && !driver.has(u"group"_s))
        return std::nullopt;
    const std::optional<QString> user = driver.text(u"user"_s);
    const std::optional<QString> group = driver.text(u"group"_s);
    const Result<Account> account
        = findAccount(user.value_or(QString()), group.value_or(QString()));
    if (account)
        return *account;
    driver.fault(account.error().where, account.error().what, account.error().remedy);
    return std::nullopt;
}

} // namespace clustd::drivers
