/** What counts as a credential in texts, in SQL and in the settings of a program, and what does not. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { maskText, startMasking } from '../../../src/platform/masking.ts';
import { markVariable } from '../../../src/programs/placeholders.ts';
import { Masker } from '../../../src/programs/wire/masker.ts';
import { describeRows, describeStatement, isChange, type SqlParameters } from '../../../src/programs/wire/sql.ts';
import { learnFromEnvironment, listSecretsOfBundle } from '../../../src/scenario/programs/learn-secrets.ts';
import { listSecrets, maskerOfText } from '../../../src/scenario/programs/program-secrets.ts';
import { listStoredSecrets } from '../../../src/scenario/programs/stored-secrets.ts';
import { folderWith } from '../../support/programs/programs.ts';

const masker = new Masker();

// The credentials stand between « and ».
test.each([
  'Proxy-Authorization: «Digest user="a", response="b"»\r\nHost: a',
  'X-Auth-Token: «abc»',
  '{"dbPass":"«abc»","cardCvv":«123»,"bypass":"no"}',
  '<user>ada</user><wsse:Password Type="text">«a b»</wsse:Password>',
  "{ password: \u001B[32m'«a b»'\u001B[39m }",
  'password=«voil\u00C3\u00A0tout»&x=1',
  'cannot reach postgres://«app:p@ss»@db:5432/app',
  'cannot reach postgres://«app:cut-sho»…',
  'GET /a?access_token=«abc»&page=2&key=«AIzaSyA1234567890abcdefgh»',
  'name=ada&user%5Bpassword%5D=«a+b»&x=1',
  'name=ada&password=«?a,b»&x=1',
  '{"clientSecret": "«a \\" b»", "password":«1234», "tokens":«["a]", {"b":1}]»,"n":1}',
  '{"password":\n  "«cut short»',
  String.raw`{"body":"{\"password\":\"«a b»\"}"}`,
  "{ user: 'ada', password: '«a b»' }",
  'login {password:«two words»,user:ada}',
  'Content-Disposition: form-data; name="password"\r\n\r\n«a b»\r\n--x',
  'refused Bearer «abc.123-def» and «eyJhbGciOiJIUzI1NiJ9.e30.abc»',
  '*2\r\n$4\r\nAUTH\r\n«$3\r\nabc\r\n»*1',
  'python train.py --hf-token «abc» --api-key "«a b»" --max-tokens 100 --token $HF_TOKEN',
  `refused «hf_${'aB3'.repeat(11)}» for hf_hub_download`,
  'max_tokens: 128000, num_tokens=12.5 tokenizer: gpt2 pad_token="<pad>" load(token=None) AUTH=off',
  'token = context.run_config["hf-token"]',
  'Idempotency-Key: 4f2a\r\nX-Idempotency-Token: 4f2a',
  'GET http://auth:8080/kv?key=a at token.ts:12',
  'granted token=33 token_type=bearer hasPassword=true author=ada',
  'UPDATE users SET password = $1, token = ? WHERE id = $2',
])('%j', (marked) => {
  const masked = marked.replaceAll(/«[^»]*»/gu, '***');
  expect(masker.maskText(marked.replaceAll(/[«»]/gu, ''))).toBe(masked);
  expect(masker.maskText(masked)).toBe(masked);
});

test.each<[string, SqlParameters, string]>([
  ['INSERT INTO idempotency_keys VALUES (?, ?, ?)', ['k', 5n, null], "['k', 5, NULL]"],
  [
    'INSERT INTO t ("password_hash", name) VALUES (crypt($1, $2), $3), ($4, $5)',
    [1, 2, 3, 4, 5],
    '[***, ***, 3, ***, 5]',
  ],
  ["INSERT INTO t (name, token) VALUES ('a,b', '«it''s»')", [], ''],
  ['UPDATE t SET password = lower(?), name = ? WHERE ? = api_key', [1, 2, 3], '[***, 2, ***]'],
  ['UPDATE t SET secret = :a WHERE id = @b', { ':a': 1, b: 2 }, '[a=***, b=2]'],
  ['INSERT INTO public."users" VALUES ($1, $2)', [1, 2], '[***, ***]'],
  ["insert into user_sessions values (7, '«abc»')", [], ''],
  ['INSERT INTO users (name) VALUES (?)', [1], '[1]'],
  ['INSERT INTO settings (name, value) VALUES (?, ?)', ['api_token', 'a'], "['api_token', ***]"],
  ['UPDATE t SET name = ?2, password = ?, age = ?', [1, 2, 3, 4], '[***, 2, ***, 4]'],
  ['INSERT INTO t VALUES (:password)', { password: 1 }, '[password=***]'],
  ['INSERT INTO t (a, token) SELECT $1, $2', [1, 2], '[***, ***]'],
  ['INSERT INTO t (idempotency_key, body) VALUES ($1, $2)', ['k1', '{"token":"a"}'], `['k1', '{"token":"***"}']`],
])('%s', (marked, parameters, list) => {
  const shown = describeStatement(marked.replaceAll(/[«»]/gu, ''), parameters, masker);
  expect(shown).toBe(`${marked.replaceAll(/«[^»]*»/gu, '***')} ${list}`.trim());
});

test.each(['$$a b$$', '$x$a$$b$x$', String.raw`E'a\'b'`, "/* it's */ 'a'"])('the password %s is masked', (literal) => {
  expect(describeStatement(`ALTER USER u PASSWORD ${literal} LOGIN`, [], masker)).toMatch(/ '\*\*\*' LOGIN$/u);
});

test('the secrets of a scenario are masked under any name, also where a text is cut', () => {
  const own = maskerOfText(`roles:
  api:
    program: ./api.ts
    args: [--token, first-one, --mode, fast]
    env: { STRIPE_KEY: sk_live_123, URL: 'postgres://shop:p%40ssw0rd@db', PGPASSWORD: postgres, TOKEN_TTL: 3600, DB_PASS: test }
nodes: { api: 1, postgres: 1 }`)!;
  expect(own.maskText('first-one sk_live_123 p@ssw0rd test sk_liv…')).toBe('*** *** *** *** ***…');
  expect(own.maskText('fast shop postgres-00 3600 latest')).toBe('fast shop postgres-00 3600 latest');
  expect(own.maskValue({ uses: { sk_live_123: 1 } })).toEqual({ uses: { '***': 1 } });
  expect(maskerOfText('roles: { program: ./role.ts }')).toBeUndefined();
});

test.each(['shop', 'password'])('the password %s, which is a name too, is masked only as a password', (word) => {
  const own = maskerOfText(`name: shop\nroles: { api: { program: ./api.ts, env: { PGPASSWORD: ${word} } } }`)!;
  const text = 'orrery run shop.yaml: wrong password, PGPASSWORD=';
  expect(own.maskText(text + word)).toBe(`${text}***`);
});

test.each(['accuracy', 'top5_accuracy', 'createdAt', 'eval/f1', 'USER_ID'])('SORT_KEY=%s is no secret', (value) => {
  expect(listSecrets({ SORT_KEY: value })).toEqual([]);
});

test("a password that is a plain word is masked in users' texts, and stays in Orrery's own", () => {
  const own = new Masker(['accuracy']);
  expect(own.maskText('refused accuracy')).toBe('refused ***');
  expect(own.maskKnown('round,accuracy')).toBe('round,accuracy');
  expect(own.maskValue({ accuracy: 1 })).toEqual({ accuracy: 1 });
});

test('short and numeric secrets of the environment are masked, and paths are not', () => {
  const variables = { DB_PASSWORD: 'letmein', API_TOKEN: '839201746501', A_KEY: '/k3J/9xQ+w==', PWD: '/srv/app' };
  onTestFinished(startMasking());
  onTestFinished(() => void vi.unstubAllEnvs());
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
  learnFromEnvironment([]);
  expect(maskText(Object.values(variables).join(' '))).toBe('*** *** *** /srv/app');
});

test('a long secret is masked where it was cut without an ellipsis', () => {
  expect(new Masker(['0123456789abcdefghij']).maskKnown("'0123456789abcdefgh, 0123")).toBe("'***, 0123");
});

test('a row of settings hides the value of a secret name', () => {
  const rows = ['api_token', 'theme'].map((name) => Object.entries({ name: Buffer.from(name), value: 'a' }));
  expect(describeRows(rows, masker)).toBe("(name='api_token', value=***) (name='theme', value='a')");
});

test.each([
  ['-- name: Pay :exec\nINSERT INTO t VALUES (1)', true],
  ['/* api */ UPDATE t SET a = 1', true],
  ['WITH a AS (DELETE FROM t RETURNING *) SELECT 1', true],
  ["SELECT * FROM t WHERE a = '(update me)' FOR UPDATE", false],
])('whether %j changes rows: %s', (sql, expected) => {
  expect(isChange(sql)).toBe(expected);
});

test('the default of a variable in a start script is a secret', () => {
  const start = { env: { JWT_SECRET: markVariable('JWT_SECRET', 'fallback-1234') } };
  const bundle = { main: '', code: '', map: '', packages: {}, start };
  expect(listSecretsOfBundle({ bundle, texts: {} })).toContain('fallback-1234');
});

test.each(['.env', '.env.production', 'config/dev.env', 'apps/api/.env'])(
  'a stored run knows the secrets of %s, which a start script may have copied',
  (name) => {
    const folder = folderWith({ 'package.json': '{}', [name]: 'JWT_SECRET=copied-1234' });
    expect(listStoredSecrets(folder, 'roles: { api: { program: . } }')).toContain('copied-1234');
  },
);

test('the place of a token in an answer is no secret', () => {
  const logIn = { request: 'POST /login', body: { password: 'sesame-42' }, keep: { token: 'token' } };
  expect(new Set(listSecrets({ logIn }))).toEqual(new Set(['sesame-42']));
});
