package main

import (
	"bytes"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
)

var (
	sections = strings.Fields("products articles checkout search account help video forum api/v1/items api/v2/events img css blog news reviews cart")
	words    = strings.Fields("red blue green fast cheap used garden phone laptop bike running winter summer coffee table lamp kids music guitar camera travel hotel paris london tokyo berlin recipe bread pasta car tire battery repair manual free best top new old small large")
	agents   = []string{
		"Mozilla/5.0 (Windows NT 10.0; Win64; x64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/122.0.0.0 Safari/537.36",
		"Mozilla/5.0 (Macintosh; Intel Mac OS X 10_15_7) AppleWebKit/605.1.15 (KHTML, like Gecko) Version/17.3 Safari/605.1.15",
		"Mozilla/5.0 (iPhone; CPU iPhone OS 17_3 like Mac OS X) AppleWebKit/605.1.15 (KHTML, like Gecko) Version/17.3 Mobile/15E148 Safari/604.1",
		"Mozilla/5.0 (Linux; Android 14; SM-S918B) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/121.0.6167.178 Mobile Safari/537.36",
		"Mozilla/5.0 (X11; Linux x86_64; rv:123.0) Gecko/20100101 Firefox/123.0",
		"Mozilla/5.0 (compatible; Googlebot/2.1; +http://www.google.com/bot.html)",
		"Mozilla/5.0 (compatible; bingbot/2.0; +http://www.bing.com/bingbot.htm)",
		"curl/8.5.0", "python-requests/2.31.0", "okhttp/4.12.0", "kube-probe/1.29",
		"Mozilla/5.0 (Windows NT 6.1; WOW64; Trident/7.0; rv:11.0) like Gecko",
	}
	referrers = []string{"https://www.google.com/", "https://t.co/", "https://www.facebook.com/", "https://news.ycombinator.com/item?id=", "https://shop.example.com/products/", "https://duckduckgo.com/"}
	methods   = []string{"GET", "GET", "GET", "GET", "GET", "GET", "GET", "POST", "POST", "HEAD", "PUT", "DELETE"}
	statuses  = []string{"200", "200", "200", "200", "200", "200", "200", "200", "200", "200", "200", "200", "304", "304", "301", "302", "404", "404", "403", "500", "503", "204"}
	countries = strings.Fields("US US US US IN BR GB DE DE FR JP CN MX CA IT ES AU NL SE PL")
	langs     = strings.Fields("en en en en en en ja es es pt ar fr tr ko th de ru it id nl und")
	edges     = strings.Fields("FRA56-P1 IAD89-C1 NRT57-C3 LHR61-P4 SFO53-C1 GRU1-C1 SYD62-P2 BOM78-P3 CDG50-C1 DUB2-C1 HIO51-P1 ICN57-P2 ARN56-P1 SIN2-P1 MIA3-P6 ORD58-P9 DFW57-P2 SEA900-P2 AMS1-P3 MAD53-P1")
	campaigns = strings.Fields("spring_sale brand retarget newsletter launch blackfriday affiliates video_q1 social none")
	start     = time.Date(2024, 3, 1, 0, 0, 0, 0, time.UTC)
)

const hexDigits = "0123456789abcdef"

func (r *rng) hex(b []byte, n int) []byte {
	for ; n > 0; n -= 16 {
		v := r.next()
		for i := 0; i < 16 && i < n; i++ {
			b = append(b, hexDigits[v&15])
			v >>= 4
		}
	}
	return b
}

func (r *rng) ip(b []byte, n int) []byte {
	h := uint64(r.zipf(n)) * 0x9e3779b97f4a7c15
	for i, s := range []uint{56, 48, 40, 32} {
		if i > 0 {
			b = append(b, '.')
		}
		b = strconv.AppendUint(b, (h>>s)&255%254+1, 10)
	}
	return b
}

// url appends a path with, for two in five rows, a query string.
func (r *rng) url(b []byte, n int) []byte {
	k := r.zipf(n)
	b = append(append(append(b, '/'), sections[k%len(sections)]...), '/')
	b = append(append(append(b, words[k*7%len(words)]...), '-'), words[k*13%len(words)]...)
	b = strconv.AppendInt(append(b, '-'), int64(k), 10)
	switch v := r.n(100); {
	case v < 25:
		b = append(append(b, "?utm_source="...), r.of([]string{"google", "facebook", "mail", "partner"})...)
		b = append(append(b, "&utm_medium="...), r.of([]string{"cpc", "email", "social"})...)
		b = append(append(b, "&utm_campaign="...), r.of(campaigns)...)
	case v < 40:
		b = append(append(b, "?q="...), r.of(words)...)
		b = append(append(b, '+'), r.of(words)...)
		b = strconv.AppendInt(append(b, "&page="...), int64(r.zipf(50)+1), 10)
	}
	return b
}

func (r *rng) agent(b []byte) []byte { return append(b, agents[r.zipf(len(agents))]...) }

func (r *rng) referrer(b []byte) []byte {
	return strconv.AppendInt(append(b, r.of(referrers)...), int64(r.zipf(20000)), 10)
}

// hourRows gives the rows of one hour: a day curve (low at night) around mean.
func hourRows(mean, hour int) int {
	return int(float64(mean) * (1 + 0.7*math.Sin(2*math.Pi*float64(hour-9)/24)))
}

// file is one text file of a data set before it is written.
type file struct {
	name    string // below the data set, without plain/ or gz/
	rows    int
	corrupt map[string]int
	body    []byte
}

func (f *file) spoil(kind string) { f.corrupt[kind]++ }

func hourDir(t time.Time) string { return t.Format("year=2006/month=01/day=02/hour=15/") }

func webFile(s size, seed uint64, i int) *file {
	t0 := start.Add(time.Duration(i) * time.Hour)
	r, bad := newRNG(seed, "weblogs", i), newRNG(seed, "weblogs!", i)
	f := &file{name: hourDir(t0) + "000000_0", corrupt: map[string]int{}, rows: hourRows(s.WebRows, t0.Hour())}
	b := make([]byte, 0, f.rows*400)
	for j := 0; j < f.rows; j++ {
		from := len(b)
		b = t0.Add(time.Duration(float64(time.Hour)*(float64(j)+r.f())/float64(f.rows))).AppendFormat(b, "2006-01-02 15:04:05.000")
		b = r.hex(append(b, '\t'), 32)
		b = r.ip(append(b, '\t'), s.Users/2)
		b = append(b, '\t')
		if r.p(0.15) {
			b = append(b, `\N`...)
		} else {
			b = strconv.AppendInt(b, int64(r.zipf(s.Users)+1), 10)
		}
		b = append(append(b, '\t'), r.of(methods)...)
		b = r.url(append(b, '\t'), s.URLs)
		b = append(b, '\t')
		statusAt := len(b)
		b = append(b, r.of(statuses)...)
		b = strconv.AppendInt(append(b, '\t'), int64(r.lognormal(9000, 1.5)), 10)
		b = strconv.AppendFloat(append(b, '\t'), r.lognormal(40, 1), 'f', 3, 64)
		b = append(b, '\t')
		if r.p(0.3) {
			b = append(b, `\N`...)
		} else {
			b = r.referrer(b)
		}
		b = r.agent(append(b, '\t'))
		b = append(b, '\t')
		if r.p(0.02) {
			b = append(b, `\N`...)
		} else {
			b = append(append(b, "country:"...), r.of(countries)...)
			b = append(append(b, ",device:"...), r.of([]string{"desktop", "mobile", "mobile", "tablet", "tv"})...)
			if r.p(0.6) {
				b = append(append(b, ",campaign:"...), campaigns[r.zipf(len(campaigns))]...)
			}
			if r.p(0.3) {
				b = strconv.AppendInt(append(b, ",ab_test:exp"...), int64(r.n(40)), 10)
			}
		}
		if bad.p(s.Corrupt) {
			switch bad.n(4) {
			case 0: // cut somewhere in the first four fifths
				b = b[:from+30+bad.n((len(b)-from)*4/5-30)]
				f.spoil("truncated")
			case 1: // text in the int column
				b = append(b[:statusAt], append([]byte("ERR"), b[statusAt+3:]...)...)
				f.spoil("status_not_int")
			case 2:
				b = append(b, "\textra\tfields"...)
				f.spoil("extra_fields")
			case 3: // bytes that are not UTF-8, in the map column
				b = append(b, ",bad:\xff\xfe\xc3("...)
				f.spoil("not_utf8")
			}
		}
		b = append(b, '\n')
	}
	f.body = b
	return f
}

func usersFile(s size, seed uint64, _ int) *file {
	r := newRNG(seed, "users", 0)
	f := &file{name: "000000_0", rows: s.Users}
	for i := 1; i <= s.Users; i++ {
		f.body = fmt.Appendf(f.body, "%d\t%s\t%s\t%s\n", i, r.of(countries), r.of([]string{"free", "free", "free", "pro", "team"}),
			start.AddDate(0, 0, -r.n(2000)).Format("2006-01-02"))
	}
	return f
}

func nginxFile(s size, seed uint64, i int) *file {
	t0 := start.AddDate(0, 0, i)
	r, bad := newRNG(seed, "nginx", i), newRNG(seed, "nginx!", i)
	f := &file{name: t0.Format("year=2006/month=01/day=02/") + "access.log", corrupt: map[string]int{}, rows: s.NginxRows}
	b := make([]byte, 0, f.rows*260)
	for j := 0; j < f.rows; j++ {
		from := len(b)
		b = r.ip(b, s.Users/2)
		user := "-"
		if r.p(0.05) {
			user = r.of(words)
		}
		b = append(append(append(b, " - "...), user...), " ["...)
		b = t0.Add(time.Duration(float64(24*time.Hour)*(float64(j)+r.f())/float64(f.rows))).AppendFormat(b, "02/Jan/2006:15:04:05 -0700")
		b = append(append(append(b, "] \""...), r.of(methods)...), ' ')
		b = append(r.url(b, s.URLs), " HTTP/1.1\" "...)
		st := r.of(statuses)
		b = append(append(b, st...), ' ')
		if st == "304" || st == "204" {
			b = append(b, '-')
		} else {
			b = strconv.AppendInt(b, int64(r.lognormal(9000, 1.5)), 10)
		}
		b = append(b, " \""...)
		if r.p(0.3) {
			b = append(b, '-')
		} else {
			b = r.referrer(b)
		}
		b = append(r.agent(append(b, "\" \""...)), '"')
		if bad.p(s.Corrupt) {
			b = append(b[:from+bad.n(40)], "\\x16\\x03\\x01 400"...)
			f.spoil("no_match")
		}
		b = append(b, '\n')
	}
	f.body = b
	return f
}

const cfHead = "#Version: 1.0\n#Fields: date time x-edge-location sc-bytes c-ip cs-method cs(Host) cs-uri-stem sc-status cs(Referer) cs(User-Agent) cs-uri-query cs(Cookie) x-edge-result-type x-edge-request-id x-host-header cs-protocol cs-bytes time-taken x-forwarded-for ssl-protocol ssl-cipher x-edge-response-result-type cs-protocol-version fle-status fle-encrypted-fields c-port time-to-first-byte x-edge-detailed-result-type sc-content-type sc-content-len sc-range-start sc-range-end\n"

func cfFile(s size, seed uint64, i int) *file {
	r := newRNG(seed, "cloudfront", i)
	t0 := start.Add(time.Duration(i/2) * 10 * time.Minute)
	f := &file{rows: s.CFRows/2 + r.n(s.CFRows)}
	f.name = string(r.hex([]byte(t0.Format("E2EXAMPLE1ABCD.2006-01-02-15.")), 8))
	b := append(make([]byte, 0, f.rows*520), cfHead...)
	edge := edges[i%len(edges)]
	for j := 0; j < f.rows; j++ {
		if r.p(0.1) {
			edge = r.of(edges)
		}
		n := int64(r.lognormal(9000, 1.5))
		b = t0.Add(time.Duration(j)*time.Second).AppendFormat(b, "2006-01-02\t15:04:05\t")
		b = strconv.AppendInt(append(append(b, edge...), '\t'), n+350, 10)
		b = r.ip(append(b, '\t'), s.Users/2)
		b = append(append(append(b, '\t'), r.of(methods)...), "\td111111abcdef8.cloudfront.net\t"...)
		from := len(b)
		b = r.url(b, s.URLs)
		query := "-"
		if q := bytes.IndexByte(b[from:], '?'); q >= 0 {
			query = string(b[from+q+1:])
			b = b[:from+q]
		}
		st := r.of(statuses)
		b = append(append(append(b, '\t'), st...), '\t')
		if r.p(0.3) {
			b = append(b, '-')
		} else {
			b = r.referrer(b)
		}
		b = append(b, '\t')
		b = append(b, strings.ReplaceAll(agents[r.zipf(len(agents))], " ", "%20")...)
		hit := r.of([]string{"Hit", "Hit", "Hit", "Miss", "RefreshHit", "Error"})
		b = append(append(append(append(append(b, '\t'), query...), "\t-\t"...), hit...), '\t')
		b = append(r.hex(b, 52), "==\tcdn.example.com\thttps\t"...)
		b = strconv.AppendInt(b, int64(60+r.n(900)), 10)
		lat := r.lognormal(0.02, 1)
		b = strconv.AppendFloat(append(b, '\t'), lat, 'f', 3, 64)
		b = append(append(append(b, "\t-\tTLSv1.3\tTLS_AES_128_GCM_SHA256\t"...), hit...), "\tHTTP/2.0\t-\t-\t"...)
		b = strconv.AppendInt(b, int64(1024+r.n(64000)), 10)
		b = strconv.AppendFloat(append(b, '\t'), lat*0.9, 'f', 3, 64)
		b = append(append(append(b, '\t'), hit...), "\ttext/html\t"...)
		b = append(strconv.AppendInt(b, n, 10), "\t-\t-\n"...)
	}
	f.body = b
	return f
}

var tweetBits = []string{"I love Justin Bieber", `so \"happy\" today`, "gm \\ud83c\\udf1e", "東京は雨です", "no puedo más", "ça va bien", "RT @news: breaking", `line one\nline two`, "#MondayMotivation", "привет мир", "check this out", "who else is watching?", "https:\\/\\/t.co\\/abc123"}

func tweetFile(s size, seed uint64, i int) *file {
	t0 := start.Add(time.Duration(i) * time.Hour)
	r, bad := newRNG(seed, "tweets", i), newRNG(seed, "tweets!", i)
	f := &file{name: hourDir(t0) + "tweets.json", corrupt: map[string]int{}, rows: hourRows(s.TweetRows, t0.Hour())}
	b := make([]byte, 0, f.rows*700)
	for j := 0; j < f.rows; j++ {
		from := len(b)
		id := int64(1763000000000000000) + int64(i)*1e12 + int64(j)*1e5 + int64(r.n(99999))
		b = append(t0.Add(time.Duration(float64(time.Hour)*(float64(j)+r.f())/float64(f.rows))).AppendFormat(append(b, `{"created_at":"`...), "Mon Jan 02 15:04:05 -0700 2006"), `","id":`...)
		b = strconv.AppendInt(b, id, 10)
		b = append(strconv.AppendInt(append(b, `,"id_str":"`...), id, 10), `","text":"`...)
		for k := 1 + r.n(3); k > 0; k-- {
			b = append(append(b, r.of(tweetBits)...), ' ')
			b = append(append(append(b, r.of(words)...), ' '), r.of(words)...)
		}
		b = append(b, `","source":"<a href=\"http:\/\/twitter.com\/download\/iphone\" rel=\"nofollow\">Twitter for iPhone<\/a>","truncated":false,"in_reply_to_status_id":null,"user":{"id":`...)
		u := int64(r.zipf(s.Users) + 1)
		lang := r.of(langs)
		b = strconv.AppendInt(b, u, 10)
		b = strconv.AppendInt(append(b, `,"screen_name":"user_`...), u, 10)
		b = append(append(append(append(b, `","name":"`...), r.of(words)...), ` é","location":"`...), r.of(countries)...)
		b = strconv.AppendInt(append(b, `","followers_count":`...), int64(r.lognormal(200, 2)), 10)
		b = strconv.AppendInt(append(b, `,"friends_count":`...), int64(r.lognormal(150, 1)), 10)
		b = strconv.AppendBool(append(b, `,"verified":`...), r.p(0.02))
		b = append(append(append(b, `,"lang":"`...), lang...), `"},"entities":{"hashtags":[`...)
		for k := r.n(3); k > 0; k-- {
			b = append(append(append(b, `{"text":"`...), r.of(words)...), `"}`...)
			if k > 1 {
				b = append(b, ',')
			}
		}
		b = append(b, `],"urls":[]},"retweet_count":`...)
		b = strconv.AppendInt(b, int64(r.zipf(1000)), 10)
		b = strconv.AppendInt(append(b, `,"favorite_count":`...), int64(r.zipf(5000)), 10)
		b = append(append(append(b, `,"favorited":false,"retweeted":false,"lang":"`...), lang...), `"}`...)
		if bad.p(s.Corrupt) {
			b = b[:from+1+bad.n(200)]
			f.spoil("truncated")
		}
		b = append(b, '\n')
	}
	f.body = b
	return f
}

// wideColumns is the 105-column schema of ClickBench's hits table. Kinds: i small
// int mostly 0, I int, L bigint, f 0/1 flag, s short code, t title, u URL, p search
// phrase mostly empty, T timestamp, D date, e empty string.
const wideColumns = `WatchID:L JavaEnable:f Title:t GoodEvent:f EventTime:T EventDate:D CounterID:I ClientIP:I RegionID:R UserID:L CounterClass:i OS:i UserAgent:i URL:u Referer:u IsRefresh:f RefererCategoryID:i RefererRegionID:I URLCategoryID:i URLRegionID:I ResolutionWidth:W ResolutionHeight:W ResolutionDepth:i FlashMajor:i FlashMinor:i FlashMinor2:s NetMajor:i NetMinor:i UserAgentMajor:i UserAgentMinor:s CookieEnable:f JavascriptEnable:f IsMobile:f MobilePhone:i MobilePhoneModel:e Params:e IPNetworkID:I TraficSourceID:i SearchEngineID:i SearchPhrase:p AdvEngineID:i IsArtifical:f WindowClientWidth:W WindowClientHeight:W ClientTimeZone:i ClientEventTime:T SilverlightVersion1:i SilverlightVersion2:i SilverlightVersion3:I SilverlightVersion4:i PageCharset:s CodeVersion:I IsLink:f IsDownload:f IsNotBounce:f FUniqID:L OriginalURL:e HID:I IsOldCounter:f IsEvent:f IsParameter:f DontCountHits:f WithHash:f HitColor:s LocalEventTime:T Age:i Sex:f Income:i Interests:i Robotness:f RemoteIP:I WindowName:i OpenerName:i HistoryLength:i BrowserLanguage:s BrowserCountry:s SocialNetwork:e SocialAction:e HTTPError:i SendTiming:W DNSTiming:i ConnectTiming:i ResponseStartTiming:W ResponseEndTiming:W FetchTiming:W SocialSourceNetworkID:i SocialSourcePage:e ParamPrice:L ParamOrderID:e ParamCurrency:s ParamCurrencyID:i OpenstatServiceName:e OpenstatCampaignID:e OpenstatAdID:e OpenstatSourceID:e UTMSource:e UTMMedium:e UTMCampaign:e UTMContent:e UTMTerm:e FromTag:e HasGCLID:f RefererHash:L URLHash:L CLID:I`

var titleWords = strings.Fields("продажа купить новости погода авто Москва цена дом квартира отзывы фото видео смотреть онлайн скачать бесплатно работа карта расписание игра")

func wideFile(s size, seed uint64, i int) *file {
	r := newRNG(seed, "wide", i)
	f := &file{name: fmt.Sprintf("part-%05d", i), rows: s.WideRows}
	cols := strings.Fields(wideColumns)
	kinds := make([]byte, len(cols))
	for c, col := range cols {
		kinds[c] = col[len(col)-1]
	}
	b := make([]byte, 0, f.rows*900)
	for j := 0; j < f.rows; j++ {
		t := start.Add(time.Duration(r.n(30*86400)) * time.Second)
		for c, k := range kinds {
			if c > 0 {
				b = append(b, 1)
			}
			switch k {
			case 'L':
				b = strconv.AppendInt(b, int64(r.next()>>1), 10)
			case 'I':
				b = strconv.AppendInt(b, int64(r.zipf(1<<30)), 10)
			case 'R':
				b = strconv.AppendInt(b, int64(r.zipf(5000)), 10)
			case 'W':
				b = strconv.AppendInt(b, int64(r.n(2000)), 10)
			case 'f':
				b = append(b, '0'+byte(r.next()&1))
			case 'i':
				if r.p(0.7) {
					b = append(b, '0')
				} else {
					b = strconv.AppendInt(b, int64(r.n(300)), 10)
				}
			case 's':
				b = append(b, hexDigits[10+r.n(6)], hexDigits[10+r.n(6)])
			case 't':
				k := r.zipf(s.URLs * 2)
				for w := 0; w < 4; w++ {
					b = append(append(b, titleWords[(k>>w*3+w)%len(titleWords)]...), ' ')
				}
				b = strconv.AppendInt(b, int64(k), 10)
			case 'u':
				b = r.url(append(b, "http://example.ru"...), s.URLs*20)
			case 'p':
				if r.p(0.2) {
					b = append(append(append(b, r.of(titleWords)...), ' '), r.of(titleWords)...)
					b = strconv.AppendInt(append(b, ' '), int64(r.zipf(100000)), 10)
				}
			case 'T':
				b = t.AppendFormat(b, "2006-01-02 15:04:05")
			case 'D':
				b = t.AppendFormat(b, "2006-01-02")
			}
		}
		b = append(b, '\n')
	}
	f.body = b
	return f
}
