// Included by the files that `tracing.py` instruments. None of these calls changes a value.
#pragma once
#include <type_traits>

void ringscope_record(int probe, double value);

inline bool ringscope_test(int probe, bool outcome) {
  ringscope_record(probe, outcome);
  return outcome;
}

template <class T, class Plain = typename std::decay<T>::type>
struct ringscope_is_number
    : std::integral_constant<bool, std::is_arithmetic<Plain>::value || std::is_enum<Plain>::value> {};

// Numbers are passed by value, since a reference to a bit field or a class's constant may not build.
template <class T>
typename std::enable_if<ringscope_is_number<T>::value, T>::type ringscope_value(int probe, T value) {
  ringscope_record(probe, (double)value);
  return value;
}

template <class T>
typename std::enable_if<!ringscope_is_number<T>::value, T &&>::type ringscope_value(int, T &&value) {
  return static_cast<T &&>(value);
}
