#include "config/config_keys.h"
#include "drivers/driver_types.h"
#include "drivers/read_drivers.h"
#include "markup.h"
#include "pages.h"

namespace clustd::manual {
namespace {

using namespace Qt::Literals::StringLiterals;

QString sentence(const QString &text)
{
    const bool isName = text.startsWith(u"clustd");
    return (isName ? text.left(1) : text.left(1).toUpper()) + text.mid(1)
        + (text.endsWith(u'.') ? u""_s : u"."_s);
}

/// "Default: none.", or "Required." where there is none.
QString defaultOf(const QString &text)
{
    const QString needed = u"needed"_s;
    if (text.startsWith(needed))
        return sentence(u"required"_s + text.mid(needed.size()));
    return text.startsWith(u"required") ? sentence(text) : u"Default: "_s + text + u'.';
}

/// What the page of the docs says before its first heading.
QString introductionOf(const QString &manual)
{
    return manual.section(u"\n## "_s, 0, 0).section(u'\n', 1).trimmed();
}

void addKeys(Page &page)
{
    page.heading(u"KEYS"_s);
    page.paragraph(prose(u"`clustd reload` applies the keys marked *live*; for the others, restart "
                         u"the daemon."_s));
    for (const config::KeyRow &row : config::keyTable()) {
        const QString live = row.applies == config::KeyRow::Live ? u" (*live*)"_s : QString();
        page.entry(
            prose(row.key + live), prose(sentence(row.meaning) + u' ' + defaultOf(row.byDefault)));
    }
}

void addDriverKeys(Page &page, const QList<drivers::KeyText> &keys)
{
    for (const drivers::KeyText &key : keys)
        page.entry(bold(key.name) + ": " + prose(key.form),
            prose(sentence(key.meaning) + u' ' + defaultOf(key.byDefault)));
}

} // namespace

Page configPage(const QString &manual, const QString &example)
{
    Page page(u"clustd.yml"_s, 5, u"configuration of clustd"_s);
    page.heading(u"SYNOPSIS"_s);
    page.paragraph(plain(u"/etc/clustd/config.yml"_s));
    page.heading(u"DESCRIPTION"_s);
    for (const QString &paragraph : introductionOf(manual).split(u"\n\n"_s))
        page.paragraph(prose(QString(paragraph).replace(u'\n', u' ')));
    addKeys(page);
    page.heading(u"DRIVERS"_s);
    page.paragraph(prose(
        u"`drivers` is a list of what runs on the master, in the order in which it starts. These "
        u"keys are common to all types:"_s));
    addDriverKeys(page, drivers::commonKeys());
    for (const drivers::DriverType *type : drivers::driverTypes()) {
        page.subheading(u"type: "_s + type->name());
        page.paragraph(prose(sentence(type->summary())));
        addDriverKeys(page, type->keys());
    }
    page.heading(u"EXAMPLE"_s);
    page.literal(example);
    page.heading(u"SEE ALSO"_s);
    page.paragraph(bold(u"clustd"_s) + "(1), " + bold(u"clustd-check"_s) + "(1), "
        + bold(u"clustd-driver"_s) + "(1), "
        + plain(u"/usr/share/doc/clustd/CONFIGURATION.md, /usr/share/doc/clustd/drivers"_s));
    return page;
}

} // namespace clustd::manual
