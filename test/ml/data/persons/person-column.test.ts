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

const fromHeader = (columns: readonly string[], more: Partial<PersonSearch> = {}) =>
  findPersonColumns({ file: 't.csv', columns, person: undefined, personKey: 'the key person', ...more });
const fromCells = (cells: Cells, more: Partial<PersonSearch> = {}) =>
  fromHeader(Object.keys(cells), { cellsOf: (column) => rows.map((row) => String(cells[column]!(row))), ...more });

const namesOfIds =
  `patient_id|PatientID|Patient No.|Patient #|patientid|Patient's name|MRN|subject|Subject|USUBJID|SUBJID|
  participant|respondent|person|pid|ptid|id|ID|nr|record_id|customer_id|user|users_id|ssn|NHS number|name|full_name|
  last_name|FirstName|patient_name|Patient Name (last, first)|unique_subject_id|Patientennummer|Patienten-ID|Pat-Nr|
  Nachname|Kundennummer|Numéro du patient|N° patient|id_paciente|Nombre del paciente|apellidos|childid`.split(/\|\s*/u);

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
    const asking = /may name the person of a row.*set the key person to the column that does, or to off/u;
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

test('two spellings of an id have one key, and a gap has none', () => {
  expect(new Set(['P-007', 'p7', ' P 07 '].map(personKeyOf)).size).toBe(1);
  expect(['', 'NA', '-', undefined].map(personKeyOf)).toEqual([undefined, undefined, undefined, undefined]);
});
