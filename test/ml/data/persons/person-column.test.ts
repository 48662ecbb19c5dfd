/** Which columns of a table identify persons, and which of them is the unit. */
import { describe, expect, test } from 'vitest';
import { findPersonColumns, personKeyOf, type PersonSearch } from '../../../../src/ml/data/persons/person-column.ts';

type Cells = Readonly<Record<string, (row: number) => string | number>>;

const rows = Array.from({ length: 120 }, (_, row) => row);
const ofForty = (row: number): number => 100 + (row % 40);
const among =
  (...values: readonly (string | number)[]) =>
  (row: number) =>
    values[Math.floor((row * row) / 7) % values.length]!;

const search = { file: 't.csv', person: undefined, personKey: 'the key person' };
const fromHeader = (columns: readonly string[], more: Partial<PersonSearch> = {}) =>
  findPersonColumns({ ...search, columns, isPrivate: true, ...more });
const fromCells = (cells: Cells, more: Partial<PersonSearch> = {}) =>
  fromHeader(Object.keys(cells), {
    isPrivate: false,
    cellsOf: (column) => rows.map((row) => String(cells[column]!(row))),
    ...more,
  });

const namesOfIds =
  `patient_id|PatientID|Patient No.|Patient #|patientid|Patient's name|MRN|subject|Subject|USUBJID|SUBJID|
  participant|respondent|person|pid|ptid|id|ID|nr|record_id|customer_id|user|users_id|ssn|NHS number|name|full_name|
  last_name|FirstName|patient_name|Patient Name (last, first)|unique_subject_id|Patientennummer|Patienten-ID|Pat-Nr|
  Nachname|Kundennummer|Numéro du patient|N° patient|id_paciente|Nombre del paciente|apellidos|childid|
  hospital_patient_id|clinic_patient_no|site_subject_id|patient_record_id|MayoPatientID`.split(/\|\s*/u);

test.each(namesOfIds)('%j names the person of a row, with the cells and without them', (column) => {
  const expected = { identifying: [column], unit: column };
  expect(fromCells({ age: ofForty, [column]: ofForty })).toEqual(expected);
  expect(fromHeader(['age', column])).toEqual(expected);
});

test.each([
  ['E-Mail', (row: number) => `p${ofForty(row)}@example.org`],
  ['phone_number', (row: number) => `+49 30 555-0${ofForty(row)}`],
  ['subject', among('Ann Lee', 'Bo Park')],
  ['subject', among(1, 2, 3, 4)],
])('%j names persons by its cells', (column, cell) => {
  expect(fromCells({ [column]: cell }).unit).toBe(column);
});

test.each([
  'patient_age',
  'employees',
  'Number of patients',
  'Patienten',
  'child5',
  'child_no',
  'product_id',
  'patient_site_id',
  'patient_visit_id',
  'hospital_patient',
  'has_patient_id',
  'county_name',
  'no',
])('%j says nothing about who a person is', (column) =>
  expect(fromHeader([column])).toEqual({ identifying: [], unit: undefined }),
);

test.each([
  ['student', among('Yes', 'No')],
  ['member', among(0, 1)],
  ['member', among('Member', 'Casual')],
  ['subject', among('Math', 'Art', 'History', 'French', 'Sport')],
  ['subject', (row: number) => `Re: the meeting on day ${row} is moved`],
  ['email', among('yes', 'no')],
  ['phone', among('landline', 'cellular')],
  ['child', (row: number) => 60.5 + (row % 20)],
  ['pid', among(1, 2, 3, 4, 5, 6, 7)],
])('%j is ordinary data by its cells', (column, cell) => {
  expect(fromCells({ [column]: cell })).toEqual({ identifying: [], unit: undefined });
});

describe('among several columns', () => {
  const visit = (row: number): number => row;

  test.for<[string | undefined, Cells]>([
    ['patient_id', { id: visit, doctor_id: among(7, 8, 9), patient_id: ofForty }],
    ['patient_id', { patient_name: ofForty, user_id: among(7, 8, 9), patient_id: ofForty }],
    ['id', { patient_name: ofForty, id: ofForty }],
    ['mrn', { patient_no: visit, mrn: ofForty }],
    ['name', { id: visit, name: (row) => `Ann Lee${ofForty(row)}` }],
    ['id', { name: among('aspirin', 'insulin', 'heparin'), id: ofForty }],
    ['last_name', { first_name: ofForty, last_name: (row) => row % 20 }],
    [undefined, { first_name: (row) => row % 7, last_name: ofForty }],
  ])('the unit is %j, and none is a feature', ([unit, cells]) => {
    expect(fromCells(cells)).toEqual({ identifying: Object.keys(cells), unit });
  });

  test('the header alone prefers what cannot number the visits', () => {
    expect(fromHeader(['id', 'patient_id']).unit).toBe('patient_id');
    expect(fromHeader(['id', 'first_name', 'last_name']).unit).toBe('last_name');
  });
});

describe('the key person', () => {
  test('is asked for where the unit is ambiguous, and no cell is quoted', () => {
    const asking = /may name the person of a row.*set the key person to the column that does/u;
    expect(() => fromCells({ customer_id: ofForty, employee_id: (row) => row % 7 })).toThrow(asking);
    expect(() => fromCells({ user: among('alice', 'carol', 'dave') })).toThrow(asking);
    expect(() => fromCells({ user: among('alice', 'carol', 'dave') })).not.toThrow(/alice/u);
    expect(() => fromCells({ id: (row) => row % 3, patient_name: ofForty })).toThrow(asking);
    expect(() => fromHeader(['id', 'name'])).toThrow(asking);
  });

  test('names the unit, or says that there is none', () => {
    expect(fromHeader(['Code', 'id', 'name'], { person: 'code' })).toEqual({
      identifying: ['Code', 'id', 'name'],
      unit: 'Code',
    });
    expect(fromHeader(['patient_id'], { person: 'off' })).toEqual({ identifying: [], unit: undefined });
    expect(() => fromHeader(['age'], { person: 'mrn' })).toThrow(
      'there is no column "mrn", which the key person names',
    );
  });

  test('is named where a scenario would learn from a column of persons', () => {
    const refusal = /identifies persons.*set the key person to off/u;
    expect(() => fromHeader(['Patient'], { features: [{ name: 'patient' }] })).toThrow(refusal);
    expect(() => fromHeader(['patient_name'], { learned: ['patient_name'] })).toThrow(refusal);
    expect(() => fromHeader(['code'], { person: 'code', features: [{ name: 'code' }] })).toThrow(refusal);
    expect(fromHeader(['student'], { features: [{ name: 'student', categories: ['No', 'Yes'] }] }).identifying).toEqual(
      [],
    );
  });
});

describe.each([false, true])('with isPrivate: %s', (isPrivate) => {
  const find = (cells: Cells, more: Partial<PersonSearch> = {}) => fromCells(cells, { isPrivate, ...more });
  const staff = (row: number): number => row % 7;
  const rate = (row: number): number => 10 + ((7 * row) % 23);

  test.for<Cells>([
    { id: ofForty, user_id: staff },
    { pid: ofForty, reviewer_id: staff },
    { pat: ofForty, user_id: staff },
    { patient_name: ofForty, user_id: staff },
    { participant_no: staff, patient_id: ofForty },
    { patient_id: staff, participant: ofForty },
    { id: (row) => row, resp: rate },
  ])('ids that cross need the key, and off is not advised: %o', (cells) => {
    expect(() => find(cells)).toThrow(/set the key person to the column that does$/u);
  });

  test.for<[string, Cells]>([
    ['patient_id', { id: (row) => row, visit_id: (row) => row % 3, user_id: staff, patient_id: ofForty }],
    ['subject', { id: (row) => row, subject: ofForty }],
    ['id', { insured: among('yes', 'no'), id: ofForty }],
    ['id', { phone: among('yes', 'no'), id: ofForty }],
    ['customer_id', { customer_id: ofForty, customer_name: (row) => `Ann Lee${row % 20}` }],
  ])('%s is the unit without a key', ([unit, cells]) => {
    expect(find(cells).unit).toBe(unit);
  });

  test("numbers under a short word are data beside a person's id, and unclear elsewhere", () => {
    const features = [{ name: 'resp' }];
    const expected = { identifying: ['patient_id'], unit: 'patient_id' };
    expect(find({ patient_id: ofForty, resp: rate }, { features })).toEqual(expected);
    expect(() => find({ resp: rate })).toThrow('the column "resp" may name the person of a row');
    expect(() => find({ id: ofForty, resp: rate }, { features })).toThrow(/person to "id" if it is ordinary data$/u);
    expect(find({ id: ofForty, resp: rate }, { features, person: 'id' }).identifying).toEqual(['id']);
    expect(() => find({ patient_id: ofForty, resp: (row) => `R${ofForty(row)}` }, { features })).toThrow(
      '"resp" identifies persons',
    );
  });
});

test('under privacy, no odd cell stops a site or changes its unit', () => {
  const tables: Cells[] = [
    { id: ofForty, student: among('Yes', 'No') },
    { id: ofForty, subject: among('Math', 'Art', 'Music', 'French', 'Sport') },
    { user_id: ofForty, id: ofForty },
    { user_id: ofForty, id: () => 1 },
    { id: (row) => row, phone: (row) => `555-0100${row}` },
    { child: among(0, 1) },
  ];
  const more = { isPrivate: true, features: [{ name: 'student' }, { name: 'subject' }] };
  for (const cells of tables) {
    const { unit } = fromCells(cells, more);
    for (const [column, usual] of Object.entries(cells)) {
      for (const odd of ['x7', 'Ann Lee', usual(1)]) {
        expect(fromCells({ ...cells, [column]: (row) => (row === 0 ? odd : usual(row)) }, more).unit).toBe(unit);
      }
    }
  }
});

test('two spellings of an id have one key, and a gap has none', () => {
  expect(new Set(['P-007', 'p7', ' P 07 '].map(personKeyOf)).size).toBe(1);
  expect(['', 'NA', '-', undefined].map(personKeyOf)).toEqual([undefined, undefined, undefined, undefined]);
});
