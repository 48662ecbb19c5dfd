package orrery

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
)

const (
	answerBytesMax = 4 << 20
	attemptsMax    = 4
	// An attempt may last longer than the ten seconds for which a node waits for its actor.
	attemptTimeout = 12 * time.Second
	// One call waits this long in all where the node says Retry-After.
	waitMax = 30 * time.Second
)

// ErrBadAnswer means that something other than a node listens at the address.
var ErrBadAnswer = errors.New("the answer is not that of an Orrery node")

// Refused is an answer with a status of failure.
type Refused struct {
	Status  int    `json:"-"`
	Message string `json:"message"`
	// Code is a published code, such as RATE_LIMITED.
	Code string `json:"code"`
	// Declined is the word with which the node or its actor declined an operation, such as notFinal.
	Declined string `json:"declined"`
	// Field is the field of the input that is malformed or too large.
	Field string `json:"field"`
	// Checks are those of a probe that failed.
	Checks []Check `json:"checks"`
}

func (refused *Refused) Error() string {
	return fmt.Sprintf("the node refused with status %d: %.500q", refused.Status, refused.Message)
}

// MayHaveBeenDone says whether a change may have happened all the same.
func (refused *Refused) MayHaveBeenDone() bool {
	return refused.Status >= 500 && !refused.asksToRepeat()
}

func (refused *Refused) asksToRepeat() bool {
	statuses := map[string]int{"RATE_LIMITED": 429, "QUOTA_EXCEEDED": 409, "BACKPRESSURE": 503}
	return statuses[refused.Code] == refused.Status
}

// Connect returns a client of a node. The token may be empty. Every refusal is an error of type *Refused.
//
//	node, err := orrery.Connect("http://127.0.0.1:7070", token)
//	status, err := node.StatusWithResponse(ctx)
//	fmt.Println(status.JSON200.Role)
func Connect(address, token string) (*ClientWithResponses, error) {
	parsed, err := url.Parse(address)
	if err != nil || (parsed.Scheme != "http" && parsed.Scheme != "https") || parsed.Host == "" || parsed.User != nil {
		return nil, errors.New("the address of a node is like http://127.0.0.1:7070")
	}
	// Without proxies and redirects, only this node sees the token.
	client := &http.Client{
		Transport:     &http.Transport{Proxy: nil, DisableKeepAlives: true},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		Timeout:       attemptTimeout,
	}
	return NewClientWithResponses(address, WithHTTPClient(connection{client, strings.TrimSpace(token)}))
}

type connection struct {
	client *http.Client
	token  string
}

// Do repeats only a request of which the node has said that it did nothing.
func (c connection) Do(request *http.Request) (*http.Response, error) {
	if c.token != "" {
		request.Header.Set("Authorization", "Bearer "+c.token)
	}
	left := waitMax
	for attempt := 1; ; attempt++ {
		response, body, err := c.exchange(request)
		if err != nil {
			return nil, err
		}
		if response.StatusCode/100 == 2 {
			return accepted(response, body)
		}
		refused := refusalOf(response, body)
		wait, isStated := retryAfterOf(response)
		isRepeatable := request.Body == nil || request.GetBody != nil
		if !refused.asksToRepeat() || !isStated || !isRepeatable || wait > left || attempt == attemptsMax {
			return nil, refused
		}
		left -= wait
		if err := rewindAfter(wait, request); err != nil {
			return nil, err
		}
	}
}

func (c connection) exchange(request *http.Request) (*http.Response, []byte, error) {
	response, err := c.client.Do(request)
	if err != nil {
		return nil, nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, answerBytesMax+1))
	if len(body) > answerBytesMax {
		return nil, nil, ErrBadAnswer
	}
	return response, body, err
}

// accepted refuses a success that the generated code would turn into a nil or empty result.
func accepted(response *http.Response, body []byte) (*http.Response, error) {
	response.Body = io.NopCloser(bytes.NewReader(body))
	path := response.Request.URL.Path
	if strings.HasSuffix(path, "/metrics") {
		return response, nil
	}
	var fields map[string]json.RawMessage
	if !strings.Contains(response.Header.Get("Content-Type"), "json") || json.Unmarshal(body, &fields) != nil {
		return nil, ErrBadAnswer
	}
	if strings.Contains(path, "/v1/operations/") && fields["result"] == nil {
		return nil, ErrBadAnswer
	}
	return response, nil
}

func refusalOf(response *http.Response, body []byte) *Refused {
	refused := &Refused{Status: response.StatusCode}
	if json.Unmarshal(body, refused) != nil || refused.Message == "" {
		refused.Message = http.StatusText(response.StatusCode)
	}
	return refused
}

func retryAfterOf(response *http.Response) (time.Duration, bool) {
	seconds, err := strconv.ParseUint(response.Header.Get("Retry-After"), 10, 31)
	return time.Duration(seconds) * time.Second, err == nil
}

// rewindAfter waits, and makes the request ready to be sent again.
func rewindAfter(wait time.Duration, request *http.Request) (err error) {
	select {
	case <-request.Context().Done():
		return request.Context().Err()
	case <-time.After(wait):
	}
	if request.GetBody != nil {
		request.Body, err = request.GetBody()
	}
	return err
}
