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
	realReplace(bound, unchecked && isWideSum(f) ? *unchecked : f);
}
