#include <memory>
#include <string>
#include <string_view>
#include <vector>

// DuckDB 2 fails a sum of DECIMALs at 39 digits, even if it is only compared or averaged. Its sum of HUGEINTs is the same
// function without that check, and fails beyond 128 bits. This file binds wide DECIMALs to it. A result of 39 digits is
// still refused when it is read. The link fails if the parameters of these methods change.
namespace duckdb {
struct SimpleFunction { // the start of an AggregateFunction
	std::string ToString() const;
};
struct AggregateFunctionSet {
	std::string name;
	std::vector<std::shared_ptr<const SimpleFunction>> functions;
};
struct SumFun {
	static AggregateFunctionSet GetFunctions();
};
}

using Function = duckdb::SimpleFunction;

namespace {

// Of the implementations that DuckDB chooses while it binds, only the sum of wide DECIMALs has this signature.
bool isWideSum(const Function &f) {
	constexpr std::string_view signature = "(arg HUGEINT, /) -> HUGEINT";
	return f.ToString().find(signature) != std::string::npos;
}

// uncheckedSum is never freed, since queries may run while the process exits.
const Function *uncheckedSum() {
	for (const auto &f : (new auto(duckdb::SumFun::GetFunctions()))->functions)
		if (isWideSum(*f))
			return f.get();
	return nullptr;
}

}

// The linker sends the calls of BoundAggregateFunction::ReplaceImplementation here.
#define REPLACE "_ZN6duckdb22BoundAggregateFunction21ReplaceImplementationERKNS_17AggregateFunctionE"
void realReplace(void *bound, const Function &f) __asm__("__real_" REPLACE);
void wrapReplace(void *bound, const Function &f) __asm__("__wrap_" REPLACE);

void wrapReplace(void *bound, const Function &f) {
	static const Function *unchecked = uncheckedSum();
	if (f.ToString().find("sum_no_overflow") != std::string::npos)
		return; // DuckDB has chosen this 64-bit sum by the wrong bounds that are described below
	realReplace(bound, unchecked && isWideSum(f) ? *unchecked : f);
}

// DuckDB bounds a sum by the most rows that its input can have, and removes the filters that the bounds decide. But it counts
// too few rows for grouping sets, and for an outer join with an empty side. So sums, whose bounds are HUGEINTs, get none.
extern "C" {
void *duckdb_create_null_value();
void *duckdb_get_value_type(void *value);
int duckdb_get_type_id(void *type);
}

static void *trustedBound(void *value) {
	constexpr int hugeint = 16; // DUCKDB_TYPE_HUGEINT
	static void *unknown = duckdb_create_null_value();
	return duckdb_get_type_id(duckdb_get_value_type(value)) == hugeint ? unknown : value;
}

// The linker sends the functions' calls of NumericStats::SetMin and SetMax here.
#define SET(bound) "_ZN6duckdb12NumericStats6Set" bound "ERNS_14BaseStatisticsERKNS_5ValueE"
void realSetMin(void *stats, void *value) __asm__("__real_" SET("Min"));
void wrapSetMin(void *stats, void *value) __asm__("__wrap_" SET("Min"));
void realSetMax(void *stats, void *value) __asm__("__real_" SET("Max"));
void wrapSetMax(void *stats, void *value) __asm__("__wrap_" SET("Max"));

void wrapSetMin(void *stats, void *value) { realSetMin(stats, trustedBound(value)); }
void wrapSetMax(void *stats, void *value) { realSetMax(stats, trustedBound(value)); }
