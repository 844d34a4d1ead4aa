import java.lang.reflect.Field;
import org.apache.jmeter.NewDriver;

/**
 * Starts Debian's JMeter with the given arguments. Version 2.13 predates the allow list of
 * Debian's XStream, and cannot read any plan until its own classes are on that list.
 */
public class Launch {
  public static void main(String[] args) throws Exception {
    String home = System.getProperty("jmeter.home");
    ClassLoader loader = (ClassLoader) field(NewDriver.class, "loader");
    Thread.currentThread().setContextClassLoader(loader);
    Class<?> settings = loader.loadClass("org.apache.jmeter.util.JMeterUtils");
    settings.getMethod("setJMeterHome", String.class).invoke(null, home);
    settings.getMethod("loadJMeterProperties", String.class).invoke(null, home + "/bin/jmeter.properties");
    Object xstream = field(loader.loadClass("org.apache.jmeter.save.SaveService"), "JMXSAVER");
    Object allowed = new String[] {"org.apache.jmeter.**", "org.apache.jorphan.**"};
    xstream.getClass().getMethod("allowTypesByWildcard", String[].class).invoke(xstream, allowed);
    NewDriver.main(args);
  }

  static Object field(Class<?> of, String name) throws ReflectiveOperationException {
    Field f = of.getDeclaredField(name);
    f.setAccessible(true);
    return f.get(null);
  }
}
