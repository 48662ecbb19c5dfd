package orrery

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
)

type answer struct {
	status           int
	retryAfter, body string
}

// ask calls a server that always gives one answer, and returns how often it was asked.
func ask(t *testing.T, given answer) (int32, error) {
	var attempts atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		attempts.Add(1)
		body, err := io.ReadAll(request.Body)
		if err != nil || string(body) != `{"height":7}` || request.Header.Get("Authorization") != "Bearer secret" {
			t.Errorf("the request has the body %q and the headers %v", body, request.Header)
		}
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Location", "/elsewhere")
		w.Header().Set("Retry-After", given.retryAfter)
		w.WriteHeader(given.status)
		io.WriteString(w, given.body)
	}))
	defer server.Close()
	node, err := Connect(server.URL, "secret\n")
	if err != nil {
		t.Fatal(err)
	}
	_, err = node.ChainBlockWithResponse(t.Context(), ChainBlockJSONRequestBody{Height: 7})
	return attempts.Load(), err
}

func TestOnlyRequestsThatDidNothingAreRepeated(t *testing.T) {
	for _, one := range []struct {
		answer
		attempts        int32
		mayHaveBeenDone bool
	}{
		{answer{429, "0", `{"code":"RATE_LIMITED"}`}, 4, false},
		{answer{409, "0", `{"code":"QUOTA_EXCEEDED"}`}, 4, false},
		{answer{503, "0", `{"code":"BACKPRESSURE"}`}, 4, false},
		{answer{429, "31", `{"code":"RATE_LIMITED"}`}, 1, false},
		{answer{429, "", `{"code":"RATE_LIMITED"}`}, 1, false},
		{answer{504, "0", `{"code":"RATE_LIMITED"}`}, 1, true},
		{answer{503, "0", `no JSON`}, 1, true},
		{answer{307, "0", ``}, 1, false},
	} {
		attempts, err := ask(t, one.answer)
		var refused *Refused
		if !errors.As(err, &refused) || attempts != one.attempts || refused.MayHaveBeenDone() != one.mayHaveBeenDone {
			t.Errorf("%v: %d attempts, and %v", one, attempts, err)
		}
	}
}

func TestForeignAnswersAreErrors(t *testing.T) {
	for _, body := range []string{"", "<html>", "{}", `{"result":{}}` + strings.Repeat(" ", answerBytesMax)} {
		if _, err := ask(t, answer{200, "", body}); !errors.Is(err, ErrBadAnswer) {
			t.Errorf("%.20q gives %v", body, err)
		}
	}
}

func TestAmountsKeepTheirValueAndForm(t *testing.T) {
	for digits, text := range map[string]string{
		"0":                    "0",
		"9007199254740991":     "9007199254740991",
		"9007199254740992":     `{"$bytes":"` + strings.Repeat("0", 50) + `20000000000000"}`,
		"18446744073709551617": `{"$bytes":"` + strings.Repeat("0", 47) + `10000000000000001"}`,
	} {
		var amount Amount
		if err := json.Unmarshal([]byte(text), &amount); err != nil || amount.String() != digits {
			t.Errorf("%s is read as %v, %v", text, amount, err)
		}
		if written, err := json.Marshal(amount); err != nil || string(written) != text {
			t.Errorf("%s is written as %s, %v", digits, written, err)
		}
	}
}
