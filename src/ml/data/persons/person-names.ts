/** Says what the name of a column tells about persons. person-column.ts decides with that, and with the cells. */

/** What a column holds, if it is about persons at all. */
export type Holding =
  /** An id that says that it is a person's: `patient_id`, `MRN`. */
  | 'person id'
  /** A word for a person that is seldom anything else: `patient`, `respondent`. */
  | 'person'
  /** The id of a person in one of several roles that a row can have: `customer_id`, `employee_no`. */
  | 'role id'
  /** A word for a person that is also a topic or a kind: `subject`, `user`. */
  | 'role'
  /** A word for a person that as often stands above a yes or a no: `student`, `insured`. */
  | 'property'
  /** An id that does not say what it numbers: `id`, `nr`. */
  | 'id'
  /** The short form of an id, which may also stand for something else: `pid`, `nhs`. */
  | 'short id'
  /** A word for a person that is also a count or a measurement: `child`, `pt`, `resp`. */
  | 'short word'
  | 'full name'
  | 'last name'
  | 'first name'
  | 'email'
  | 'phone'
  /** A name that does not say what it names. */
  | 'name'
  /** It identifies somebody, but cannot tell whose a row is: `address`, `doctor_id`. */
  | 'detail';

const wordSet = (words: string): ReadonlySet<string> => new Set(words.split(/\s+/u));

// All words are in lower case and without accents.
const personWords = wordSet(`patient person participant respondent individual indiv subj proband patientin teilnehmer
  befragter versuchsperson paciente participante encuestado persona personne individu repondant paziente`);
const roleWords = wordSet(`subject user customer client pupil applicant borrower enrollee player speaker kunde nutzer
  benutzer schuler sujet utilisateur eleve sujeto cliente usuario alumno`);
const propertyWords = wordSet(`member student employee worker woman donor volunteer resident beneficiary insured
  policyholder athlete mitglied mitarbeiter versicherte etudiant employe membre adherent estudiante empleado socio`);
const shortPersonWords = wordSet('pat pt pers resp vp sub');
const childWords = wordSet('child kid infant baby');
/** These words count only beside a word for an id or a name, because alone they are mostly something else. */
const rolesOfIds = wordSet('emp cust bene passenger guest visitor buyer learner driver author reviewer');
/** Persons who appear in the rows of others. */
const bystanderWords = wordSet(`doctor physician surgeon clinician nurse therapist teacher interviewer mother father
  parent spouse guardian arzt medecin medico`);
const whoWords = [personWords, roleWords, propertyWords, shortPersonWords, childWords, rolesOfIds, bystanderWords];

const idWords = wordSet(`id uid uuid guid identifier identifiant identificador no nr nbr num number nummer numero key
  code codigo kennung ref hash pseudonym`);
const nameWords = wordSet('name nom nombre nome naam initials');
/** These words add nothing to `patient_id`, as in `unique_patient_id` and `numéro du patient`. */
const fillerWords = wordSet(`unique anon anonymous anonymised anonymized hashed masked pseudo external internal local
  global full the of de del du des la le s`);
/** Before a word for a person, these say who gave out the id. After it, as in `patient_site_id`, the id is their own. */
const issuerWords =
  wordSet(`hospital clinic clinical site center centre practice lab trial registry cohort survey source
  system ehr emr medical national master original legacy klinik`);
/** These may stand anywhere, as in `study_patient_id` and `patient_record_id`. */
const recordWords = wordSet('study record chart file');
/** Whatever else comes before these endings says whose id of the patient it is, as in `mayo_patient_id`. */
const ownIdForm = /^(?!(?:has|is|no|missing|valid) ).* (?:patient|participant|respondent|proband) (?:id|identifier)$/u;

/** Whole names, without their spaces, and with or without the words for a person and for an id. */
const wholeNames: readonly (readonly [RegExp, Holding])[] = [
  [/^(?:mrn|u?subjid|seqn|ssn|kvnr|empi|pseudonym|medicalrecord|socialsecurity|nationalinsurance)$/u, 'person id'],
  [/^(?:(?:nhs|passport|national|(?:sozial)?versicherungs)(?:id|no|nr|number|nummer))$/u, 'person id'],
  [/^(?:pid|sid|eid|nhs|nino|bsn|cpr|dni|nif|cpf|nir|ipp|nhc)$/u, 'short id'],
  [/^(?:fullname|nomcomplet|nombrecompleto|vollstandigername|nom(?:et)?prenom|nombreyapellidos?)$/u, 'full name'],
  [/^(?:e?mail(?:addr|address|adresse)?|adressee?mail|courriel|correo(?:electronico)?)$/u, 'email'],
  [/^(?:(?:home|work|cell|mobile|contact)?(?:tele)?phone|mobile|tel|telefono?|handy|movil|celular)$/u, 'phone'],
  [/^(?:(?:last|family|sur|l|nach|familien)name|namelast|nomfamille|apellidos?|cognome|achternaam)$/u, 'last name'],
  [/^(?:(?:first|given|middle|maiden|nick|fore|f|vor)name|namefirst|prenom|voornaam)$/u, 'first name'],
  [/^(?:(?:home|street|postal|mailing|ip)?address|adresse|anschrift|iban|(?:credit)?cardnumber)$/u, 'detail'],
];
const bareIdForms = [
  /^(?:id|uid|uuid|guid|identifier|identifiant|nr|idcode)$/u,
  /^(?:id|record|case|chart|study|fall)(?:id|no|nr|num|number|nummer)$/u,
];

const anyOf = (sets: readonly ReadonlySet<string>[]): string => sets.flatMap((set) => [...set]).join('|');
/** Compounds such as `patientid`, `Patientennummer` and `idpaciente`. */
const compounds = [
  new RegExp(`^(${anyOf(whoWords)})(?:en|n|s)?(${anyOf([idWords, nameWords])})$`, 'u'),
  new RegExp(`^(id|nr)(${anyOf(whoWords)})$`, 'u'),
  /^(telefon|handy)(nr|nummer)$/u,
];

function splitCompound(word: string): string[] {
  const parts = compounds.map((form) => form.exec(word)).find((match) => match !== null);
  return parts?.slice(1) ?? [word];
}

function wordsOfColumn(column: string): string[] {
  const spaced = column
    .replace(/(?<=\S) *\(.*\)$/u, '')
    .replaceAll(/#|\bn[°º]/giu, ' no ')
    .normalize('NFKD')
    .replaceAll(/\p{M}/gu, '')
    .replaceAll(/(?<=[a-z])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z]{2})/gu, ' ');
  return (spaced.toLowerCase().match(/\p{L}+/gu) ?? []).flatMap(splitCompound);
}

const isWho = (word: string): boolean => whoWords.some((words) => words.has(word));

/** The singular of a word for persons, as in `Patienten-ID` and `users_id`. Other words stay as they are. */
const singularOf = (word: string): string => [word.replace(/[ns]$/u, ''), word.replace(/en$/u, '')].find(isWho) ?? word;

/** A name that is one word for a person. */
function holdingOfWord(who: string): Holding | undefined {
  if (personWords.has(who)) return 'person';
  if (roleWords.has(who)) return 'role';
  if (propertyWords.has(who)) return 'property';
  return shortPersonWords.has(who) || childWords.has(who) ? 'short word' : undefined;
}

/** A name of words for a person, and of `rest`, which are words for an id or a name. */
function holdingOfPhrase(who: readonly string[], rest: readonly string[]): Holding | undefined {
  const isName = rest.some((word) => nameWords.has(word));
  if (who.some((word) => bystanderWords.has(word))) return 'detail';
  if (isName) return 'full name';
  // "Child number" is the order of birth.
  if (who.some((word) => childWords.has(word)) && !rest.includes('id')) return undefined;
  const isPerson = who.some((word) => personWords.has(word) || shortPersonWords.has(word) || word === 'subject');
  return isPerson ? 'person id' : 'role id';
}

/** What a column of this name holds. It is undefined for a name that says nothing about who a person is. */
export function holdingOf(column: string): Holding | undefined {
  const written = wordsOfColumn(column);
  // "Number of patients" and "Patienten" are counts.
  const isCount = !written.includes('id') && (written.length === 1 || written.some((word) => /.s$/u.test(word)));
  const words = (isCount ? written : written.map(singularOf)).filter((word) => !fillerWords.has(word));
  const who = words.filter(isWho);
  const rest = words.filter((word) => !isWho(word));
  // A number makes one of a series, such as `child5` or `name2`.
  const isNumbered = /\d/u.test(column);

  const spellings = [written, rest, rest.filter((word) => !idWords.has(word))].map((some) => some.join(''));
  const whole = wholeNames.find(([form]) => spellings.some((spelling) => form.test(spelling)))?.[1];
  if (whole !== undefined) return isNumbered || who.some((word) => bystanderWords.has(word)) ? 'detail' : whole;

  if (who.length === 0 && bareIdForms.some((form) => form.test(rest.join('')))) return 'id';
  if (rest.length === 0) return who.length === 1 && !isNumbered ? holdingOfWord(who[0]!) : undefined;
  if (ownIdForm.test(words.join(' '))) return holdingOfPhrase(who, ['id']);
  const isIssuer = (word: string): boolean => issuerWords.has(word) && words.indexOf(word) < words.findIndex(isWho);
  const named = rest.filter((word) => who.length === 0 || !(recordWords.has(word) || isIssuer(word)));
  if (named.length === 0 || !named.every((word) => idWords.has(word) || nameWords.has(word))) return undefined;
  if (who.length > 0) return holdingOfPhrase(who, named);
  if (rest.length > 1 || !nameWords.has(rest[0]!)) return undefined;
  return isNumbered ? 'detail' : 'name';
}
