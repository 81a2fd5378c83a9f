/**
 * The real functions that an addon may call. They reach no file, socket, clock or source of randomness, and keep no state for the
 * addon.
 */

const names = (list: string): readonly string[] => list.trim().split(/\s+/);

const MATH = names(`
  acos acosh asin asinh atan atan2 atanh cbrt ceil copysign cos cosh erf erfc exp exp10 exp2 expm1 fabs fdim finite floor fma fmax fmin fmod frexp
  hypot ilogb isinf isnan j0 j1 jn ldexp lgamma llrint llround log log10 log1p log2 logb lrint lround modf nan nearbyint nextafter pow remainder
  remquo rint round roundeven scalbn scalbln sin sincos sinh sqrt tan tanh tgamma trunc y0 y1 yn cabs carg cexp clog cpow csqrt fpclassify signbit
`).flatMap((name) => [name, `${name}f`, `${name}l`]);

const C_LIBRARY = names(`
  memchr memcmp memcpy memccpy memmem memmove mempcpy memrchr memset rawmemchr bcmp bcopy bzero explicit_bzero stpcpy stpncpy strcasecmp strcasestr
  strcat strchr strchrnul strcmp strcoll strcpy strcspn strlcat strlcpy strlen strncasecmp strncat strncmp strncpy strnlen strpbrk strrchr strsep
  strspn strstr strtok_r strverscmp strxfrm strerror strerror_r xpg_strerror_r strsignal gai_strerror basename xpg_basename dirname fnmatch
  wcschr wcscmp wcscoll wcscpy wcslen wcsncmp wcsncpy wcsxfrm wmemchr wmemcmp wmemcpy wmemmove wmemset btowc wctob mblen mbrlen mbrtowc mbsinit
  mbsnrtowcs mbsrtowcs mbstowcs mbtowc wcrtomb wcsnrtombs wcsrtombs wcstombs wctomb iconv iconv_open iconv_close
  atof atoi atol atoll strtod strtof strtoimax strtol strtold strtoll strtoul strtoull strtoumax wcstod wcstof wcstol wcstold wcstoll wcstoul wcstoull
  isalnum isalpha isascii isblank iscntrl isdigit isgraph islower isprint ispunct isspace isupper isxdigit tolower toupper
  iswalnum iswalpha iswblank iswcntrl iswctype iswdigit iswlower iswprint iswpunct iswspace iswupper iswxdigit towlower towupper wctype
  ctype_b_loc ctype_get_mb_cur_max ctype_tolower_loc ctype_toupper_loc localeconv nl_langinfo duplocale freelocale uselocale
  sprintf snprintf vsprintf vsnprintf swprintf vswprintf sscanf vsscanf
  clearerr feof ferror fgetc fgetpos fgets fprintf fputc fputs fread fscanf fseek fseeko fsetpos ftell ftello fwrite getc putc rewind setbuf setvbuf
  ungetc vfprintf flockfile funlockfile
  abs labs llabs div ldiv lldiv ffs ffsl ffsll bsearch qsort qsort_r initstate_r random_r srandom_r rand_r erand48 jrand48 nrand48
  asctime_r difftime gmtime_r strftime strptime timegm wcsftime
  htonl htons ntohl ntohs inet_addr inet_aton inet_ntop inet_pton gnu_dev_major gnu_dev_makedev gnu_dev_minor gnu_get_libc_version
  errno_location h_errno_location getpagesize malloc_usable_size sched_cpucount fdelt setjmp _setjmp sigsetjmp longjmp _longjmp siglongjmp
  sigaddset sigdelset sigemptyset sigfillset sigismember feclearexcept fegetenv fegetround feraiseexcept fesetenv fesetround fetestexcept
  pthread_equal pthread_mutex_init uv_err_name uv_strerror uv_version uv_version_string
`);

const FUNCTIONS: ReadonlySet<string> = new Set([...MATH, ...C_LIBRARY]);
/** The prefixes and suffixes of a function's variants: with bounds checks, with a locale, for large files or for a version of C. */
const VARIANT = /^__(isoc\d\d_)?|(_chk|_l|_unlocked|_finite|64)$/g;
const ATTRIBUTES = /^pthread_(|mutex|cond|rwlock)attr_(init|destroy|[gs]et(?!affinity|sigmask)\w+)$/;

/** The Node-API functions that only work on JavaScript values. Those that take a callback of the addon are simulated, or not listed. */
const NODE_API = new RegExp(
  `^(napi|node_api)_(${names(`
    coerce_to_\\w+ is_\\w+ get_value_\\w+ (get|set|has|delete)_(element|property) (get|set|has)_named_property has_own_property
    get_(all_)?property_names get_(array_length|boolean|cb_info|date_value|global|new_target|null|prototype|undefined|version|node_version)
    get_(arraybuffer|buffer|dataview|typedarray|last_error)_info get_and_clear_last_exception set_prototype
    create_(array|array_with_length|arraybuffer|sharedarraybuffer|bigint_\\w+|buffer|buffer_copy|buffer_from_arraybuffer|dataview|date|double)
    create_(u?int(32|64)|object|object_with_properties|symbol|typedarray|(string|property_key)_(latin1|utf8|utf16)) symbol_for
    (create|throw)_(|type_|range_|syntax_)error throw typeof instanceof strict_equals object_(freeze|seal) detach_arraybuffer
    unwrap remove_wrap type_tag_object check_object_type_tag run_script
  `).join('|')})$`,
);

const V8_CLASSES = names(`
  Array ArrayBuffer ArrayBufferView BigInt Boolean BooleanObject Data Date DictionaryTemplate EscapableHandleScope EscapableHandleScopeBase Exception
  External Function FunctionTemplate HandleScope Int32 Integer Map Name Number NumberObject Object ObjectTemplate Private Promise RegExp Set
  Signature String StringObject Symbol Template TypedArray Uint32 Uint8Array Value
`);
const V8_CALLS = names(`
  7Isolate10GetCurrent 7Isolate17GetCurrentContext 7Context10GetIsolate 7Context5Enter 7Context4Exit 7Context6Global
  12api_internal12ToLocalEmpty 12api_internal17FromJustIsNothing 12api_internal19MoveGlobalReference 12api_internal23GetFunctionTemplateData
  8internal35IsolateFromNeverReadOnlySpaceObject 8internal9Internals17GetCurrentIsolate
`);
const V8 = new RegExp(
  `^_ZNK?2v8(${[...V8_CLASSES.map((name) => `${name.length}${name}`), ...V8_CALLS].join('|')})|^_ZN4node(6Buffer(11HasInstance|4Copy|4Data|6Length|3NewEPN2v87IsolateEm$)|6Encode|11Decode)`,
);
/** Matches, in a mangled C++ name, a parameter through which V8 would call the addon later, or free its memory. */
const TAKES_CODE = /PF|Configuration|Resource|BackingStore|unique_ptr|shared_ptr/;

export function isHarmless(name: string): boolean {
  if (name.startsWith('_Z')) return V8.test(name) && !TAKES_CODE.test(name);
  return FUNCTIONS.has(name.replace(VARIANT, '')) || ATTRIBUTES.test(name) || NODE_API.test(name);
}

/** Variables that never change, or that an addon only reads. */
export const HARMLESS_DATA: ReadonlySet<string> = new Set(
  names('in6addr_any in6addr_loopback __stack_chk_guard signgam'),
);
