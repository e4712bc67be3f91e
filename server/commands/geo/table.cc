// The rows of the commands on positions on the earth; command.h says what each column is.
#include "server/commands/geo/handlers.h"
#include "server/engine/command/command.h"

namespace kvorum::server {
namespace {

using namespace command_flag;

constexpr Command kGeoTable[] = {
    {"geoadd", -5, kWrite | kDenyOom | kSharable, one_key("RW update"), geoadd_command, "geo",
     "3.2.0",
     "key condition(NX|XX)? change=CH? longitude_latitude_member{longitude<double> "
     "latitude<double> member}*",
     "Put members of a sorted set at positions on the earth"},
    {"geodist", -4, kReadOnly, one_key("RO access"), geodist_command, "geo", "3.2.0",
     "key member1 member2 unit(M|KM|FT|MI)?", "How far two members are apart"},
    {"geohash", -2, kReadOnly, one_key("RO access"), geohash_command, "geo", "3.2.0", "key member*",
     "The positions of members as geohashes"},
    {"geopos", -2, kReadOnly, one_key("RO access"), geopos_command, "geo", "3.2.0", "key member*",
     "Longitude and latitude of members"},
    {"georadius", -6, kWrite | kDenyOom | kMovableKeys | kSharable,
     one_key("RO access;STORE@6 OW update;STOREDIST@6 OW update"), georadius_command, "geo",
     "3.2.0",
     "key longitude<double> latitude<double> radius<double> unit(M|KM|FT|MI) WITHCOORD? WITHDIST? "
     "WITHHASH? count{count<integer>=COUNT ANY?}? order(ASC|DESC)? key<key>=STORE? "
     "key<key>=STOREDIST?",
     "The members in a circle around a point"},
    {"georadius_ro", -6, kReadOnly, one_key("RO access"), georadius_command, "geo", "3.2.10",
     "key longitude<double> latitude<double> radius<double> unit(M|KM|FT|MI) WITHCOORD? WITHDIST? "
     "WITHHASH? count{count<integer>=COUNT ANY?}? order(ASC|DESC)?",
     "GEORADIUS without STORE, for any node"},
    {"georadiusbymember", -5, kWrite | kDenyOom | kMovableKeys | kSharable,
     one_key("RO access;STORE@5 OW update;STOREDIST@5 OW update"), georadiusbymember_command, "geo",
     "3.2.0",
     "key member radius<double> unit(M|KM|FT|MI) WITHCOORD? WITHDIST? WITHHASH? "
     "count{count<integer>=COUNT ANY?}? order(ASC|DESC)? key<key>=STORE? key<key>=STOREDIST?",
     "The members in a circle around one of them"},
    {"georadiusbymember_ro", -5, kReadOnly, one_key("RO access"), georadiusbymember_command, "geo",
     "3.2.10",
     "key member radius<double> unit(M|KM|FT|MI) WITHCOORD? WITHDIST? WITHHASH? "
     "count{count<integer>=COUNT ANY?}? order(ASC|DESC)?",
     "GEORADIUSBYMEMBER without STORE, for any node"},
    {"geosearch", -7, kReadOnly, one_key("RO access"), geosearch_command, "geo", "6.2.0",
     "key from(member<string>=FROMMEMBER|"
     "fromlonlat{longitude<double> latitude<double>}=FROMLONLAT)? "
     "by(circle{radius<double>=BYRADIUS unit(M|KM|FT|MI)}|"
     "box{width<double>=BYBOX height<double> unit(M|KM|FT|MI)}|"
     "polygon{num-vertices<integer>=BYPOLYGON vertices{longitude<double> latitude<double>}*}) "
     "order(ASC|DESC)? count-block{count<integer>=COUNT ANY?}? WITHCOORD? WITHDIST? WITHHASH?",
     "The members in a circle, a box or a polygon"},
    {"geosearchstore", -8, kWrite | kDenyOom | kSharable, keys_at(1, 2, 1, "OW update;RO access"),
     geosearchstore_command, "geo", "6.2.0",
     "destination<key> source<key> "
     "from(member<string>=FROMMEMBER|"
     "fromlonlat{longitude<double> latitude<double>}=FROMLONLAT)? "
     "by(circle{radius<double>=BYRADIUS unit(M|KM|FT|MI)}|"
     "box{width<double>=BYBOX height<double> unit(M|KM|FT|MI)}|"
     "polygon{num-vertices<integer>=BYPOLYGON vertices{longitude<double> latitude<double>}*}) "
     "order(ASC|DESC)? count-block{count<integer>=COUNT ANY?}? STOREDIST?",
     "Write what GEOSEARCH finds into a key"},
};

}  // namespace

std::span<const Command> geo_commands() { return kGeoTable; }

}  // namespace kvorum::server
