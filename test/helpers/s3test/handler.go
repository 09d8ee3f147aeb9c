package s3test

import (
	"bytes"
	"cmp"
	"crypto/md5"
	"crypto/rand"
	"encoding/xml"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
)

type upload struct {
	key   string
	parts map[int]object
}

// call is a request with its body and the action of its fault.
type call struct {
	Request
	query  url.Values
	body   []byte
	action Action
}

func operation(method, key string, query url.Values) Op {
	switch {
	case key == "" && query.Has("uploads"):
		return ListUploads
	case key == "" && query.Has("versions"):
		return ListVersions
	case key == "" && query.Get("list-type") == "2":
		return List
	case key == "":
		return Other
	case method == http.MethodPost && query.Has("uploads"):
		return Create
	case method == http.MethodDelete && query.Has("uploadId"):
		return Abort
	}
	return cmp.Or(map[string]Op{"PUT": Put, "GET": Get, "HEAD": Get, "DELETE": Delete, "POST": Complete}[method], Other)
}

// ServeHTTP implements the S3 API with path-style addresses.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	name, key, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	c := call{Request: Request{operation(r.Method, key, r.URL.Query()), key, r.Header.Clone()}, query: r.URL.Query()}
	in := s.record(c.Request)
	c.action = in.fault.Action
	if (c.action == Cut || c.action == Stall) && c.Op != Get {
		io.CopyN(io.Discard, r.Body, r.ContentLength/2)
		s.interrupt(in, r)
	}
	var err error
	if c.body, err = io.ReadAll(r.Body); err != nil {
		return
	}
	in.markReached()
	if c.action == Block {
		select {
		case <-in.released:
		case <-s.closed:
			panic(http.ErrAbortHandler)
		}
	}
	w.Header().Set("Date", s.now().Format(http.TimeFormat))
	f := cmp.Or(refusal(in.fault), s.authenticate(r), s.checkHeaders(r), checkBody(r, c.body))
	if f == nil && name != s.Bucket {
		f = fail(404, "NoSuchBucket", "The specified bucket does not exist.")
	}
	if c.action == DropResponse {
		w = httptest.NewRecorder()
		defer s.interrupt(in, r)
	}
	if f == nil && c.Op == Get {
		f = s.get(w, r, key, in)
	} else if f == nil {
		f = s.perform(w, c)
	}
	if f != nil {
		writeXML(w, f.status, "Error", f)
	}
}

func refusal(f Fault) *failure {
	if f.Action != Refuse {
		return nil
	}
	code := "AccessDenied"
	if f.Status >= 500 {
		code = "InternalError"
	}
	return fail(cmp.Or(f.Status, 403), cmp.Or(f.Code, code), "%s", cmp.Or(f.Message, "Refused on purpose."))
}

func writeXML(w http.ResponseWriter, status int, root string, document any) {
	w.Header().Set("Content-Type", "application/xml")
	w.WriteHeader(status)
	xml.NewEncoder(w).EncodeElement(document, xml.StartElement{Name: xml.Name{Local: root}})
}

func (s *Server) newObject(content []byte) object {
	return object{content, fmt.Sprintf(`"%x"`, md5.Sum(content)), s.now()}
}

func (s *Server) get(w http.ResponseWriter, r *http.Request, key string, in *Injection) *failure {
	s.mu.Lock()
	o, ok := s.lookup(key, r.URL.Query().Get("versionId"))
	s.mu.Unlock()
	if !ok {
		return fail(404, "NoSuchKey", "The specified key does not exist.")
	}
	if in.fault.Action == Corrupt {
		o.content = flipBit(o.content)
	}
	w.Header().Set("ETag", o.etag)
	w.Header().Set("Content-Type", "application/octet-stream")
	if in.fault.Action != Cut && in.fault.Action != Stall {
		http.ServeContent(w, r, "", o.modified, bytes.NewReader(o.content))
		return nil
	}
	whole := httptest.NewRecorder()
	http.ServeContent(whole, r, "", o.modified, bytes.NewReader(o.content))
	maps.Copy(w.Header(), whole.Header())
	w.WriteHeader(whole.Code)
	w.Write(whole.Body.Bytes()[:whole.Body.Len()/2])
	http.NewResponseController(w).Flush()
	s.interrupt(in, r)
	return nil
}

// perform handles every operation but Get.
func (s *Server) perform(w http.ResponseWriter, c call) *failure {
	s.mu.Lock()
	defer s.mu.Unlock()
	id := c.query.Get("uploadId")
	u := s.uploads[id]
	if (c.query.Has("uploadId") || c.Op == Complete) && (u == nil || u.key != c.Key) {
		return fail(404, "NoSuchUpload", "The specified multipart upload does not exist.")
	}
	switch c.Op {
	case Put:
		s.put(w, c, u)
	case Delete:
		s.remove(c.Key)
		w.WriteHeader(http.StatusNoContent)
	case List:
		writeXML(w, 200, "ListBucketResult", s.list(c.query))
	case ListVersions:
		if !s.options.Versioned {
			return fail(501, "NotImplemented", "ListObjectVersions not implemented")
		}
		writeXML(w, 200, "ListVersionsResult", s.listVersions(c.query))
	case Create:
		id = rand.Text()
		s.uploads[id] = &upload{c.Key, map[int]object{}}
		writeXML(w, 200, "InitiateMultipartUploadResult", uploadEntry{s.Bucket, c.Key, id})
	case Complete:
		return s.complete(w, c, id)
	case Abort:
		delete(s.uploads, id)
		w.WriteHeader(http.StatusNoContent)
	case ListUploads:
		var result struct{ Upload []uploadEntry }
		for id, u := range s.uploads {
			if strings.HasPrefix(u.key, c.query.Get("prefix")) {
				result.Upload = append(result.Upload, uploadEntry{s.Bucket, u.key, id})
			}
		}
		writeXML(w, 200, "ListMultipartUploadsResult", result)
	default:
		return fail(403, "AccessDenied", "Access Denied")
	}
	return nil
}

type uploadEntry struct {
	Bucket, Key string
	UploadID    string `xml:"UploadId"`
}

// put stores an object, or a part if u is not nil.
func (s *Server) put(w http.ResponseWriter, c call, u *upload) {
	o := s.newObject(c.body)
	if c.action == Corrupt {
		o.content = flipBit(o.content)
	}
	w.Header().Set("ETag", o.etag)
	switch number, _ := strconv.Atoi(c.query.Get("partNumber")); {
	case c.action == Lose:
	case u != nil:
		u.parts[number] = o
	default:
		s.objects[c.Key] = o
	}
}

func (s *Server) complete(w http.ResponseWriter, c call, id string) *failure {
	var request struct {
		Part []struct {
			PartNumber int
			ETag       string
		}
	}
	if err := xml.Unmarshal(c.body, &request); err != nil || len(request.Part) == 0 {
		return fail(400, "MalformedXML", "The list of parts is invalid.")
	}
	var parts [][]byte
	for _, named := range request.Part {
		part, ok := s.uploads[id].parts[named.PartNumber]
		if !ok || strings.Trim(part.etag, `"`) != strings.Trim(named.ETag, `"`) {
			return fail(400, "InvalidPart", "Part %d was not uploaded.", named.PartNumber)
		}
		parts = append(parts, part.content)
	}
	if f := checkParts(parts); f != nil {
		return f
	}
	if c.action != Lose {
		s.objects[c.Key] = s.newObject(slices.Concat(parts...))
	}
	delete(s.uploads, id)
	writeXML(w, 200, "CompleteMultipartUploadResult", uploadEntry{s.Bucket, c.Key, id})
	return nil
}

type listEntry struct {
	Key, ETag    string
	Size         int
	LastModified time.Time
}

type listPage struct {
	EncodingType          string `xml:",omitempty"`
	IsTruncated           bool
	NextContinuationToken string `xml:",omitempty"`
	Contents              []listEntry
	CommonPrefixes        []struct{ Prefix string }
}

func (s *Server) list(query url.Values) listPage {
	page := listPage{EncodingType: query.Get("encoding-type")}
	encode := func(key string) string {
		if page.EncodingType == "url" {
			return url.QueryEscape(key)
		}
		return key
	}
	prefix := query.Get("prefix")
	last, _ := url.QueryUnescape(query.Get("continuation-token"))
	for _, key := range slices.Sorted(maps.Keys(s.objects)) {
		rest, ok := strings.CutPrefix(key, prefix)
		directory, _, nested := strings.Cut(rest, "/")
		if nested = nested && query.Get("delimiter") == "/"; nested {
			key = prefix + directory + "/"
		}
		if !ok || key <= last {
			continue
		}
		if len(page.Contents)+len(page.CommonPrefixes) == cmp.Or(s.options.PageSize, 1000) {
			page.IsTruncated, page.NextContinuationToken = true, url.QueryEscape(last)
			break
		}
		if last = key; nested {
			page.CommonPrefixes = append(page.CommonPrefixes, struct{ Prefix string }{encode(key)})
		} else {
			o := s.objects[key]
			page.Contents = append(page.Contents, listEntry{encode(key), o.etag, len(o.content), o.modified})
		}
	}
	return page
}
